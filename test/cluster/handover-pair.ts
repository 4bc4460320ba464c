/** A real pair whose mail goes to one scripted server, which defers the recipients that a test names. */
import { readdirSync } from 'node:fs';
import { parse } from 'yaml';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { killAll } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { decodeParts } from '#test/support/gateway/pdf-partner.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { nextHop } from '#test/support/node/mail/send/next-hop.ts';

export const ALICE = 'alice@example.org';
const WITHIN_MS = 120_000;

export const PASS_EVERYTHING = {
  version: 1,
  commands: {},
  rules: [{ name: 'Pass', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] }],
};

/** All that can be read without a key or password. */
export const readableText = (mail: CapturedMail): string =>
  [mail.text, ...decodeParts(mail).map(({ body }) => body.toString('utf8'))].join('\n');

export type HandoverPair = Awaited<ReturnType<typeof handoverPair>>;

/** `firstSettings` and `secondSettings` are for one gateway only. */
export async function handoverPair(firstSettings = {}, secondSettings = {}) {
  /** Addresses and domains. */
  const deferred = new Set<string>();
  const rejected = new Set<string>();
  const hop = await nextHop({
    on(line) {
      const [, address = '', domain = ''] = /^RCPT TO:<(.+?@(.+?))>/.exec(line) ?? [];
      if (rejected.has(address)) return '550 5.1.1 no such user';
      return deferred.has(address) || deferred.has(domain) ? '451 4.2.0 not now' : undefined;
    },
  });
  const routes = [{ domain: '*', host: '127.0.0.1', port: hop.port, tls: 'none' }];
  const settings: Record<string, object> = { send: { routes, retryAfterMs: [1000] }, ...firstSettings };
  const cluster = await ScratchCluster.start({ settings });
  for (const name of Object.keys(firstSettings)) delete settings[name];
  let serial = 0;

  const mails = (to: string) =>
    hop.mails
      .filter((mail) => mail.to.some((address) => address.endsWith(to)))
      .map(
        ({ from, to, raw }) =>
          ({ sender: from, recipients: to, raw, text: raw.toString('latin1') }) as CapturedMail,
      );
  const eventually = (condition: () => boolean | Promise<boolean>, what: string) =>
    until(condition, WITHIN_MS, () => `${what}\n${cluster.output().slice(-20_000)}`);
  const files = (folder: string) => readdirSync(folder).filter((name) => name.endsWith('.sgf'));

  /** Resolves when the pipelines of both gateways have seen all changes so far. */
  async function synchronise(gateways = cluster.gateways) {
    const domain = `sync-${++serial}.example`;
    await addDomain(cluster.first, domain);
    // The listener learns of a domain from `protect`.
    for (const { outsidePort } of gateways) {
      const probe = {
        from: 'probe@elsewhere.example',
        to: [`probe@${domain}`],
        mail: 'Subject: probe\r\n\r\n.\r\n',
      };
      await eventually(() => submit(outsidePort, probe).then(Boolean, () => false), `${domain} is unknown`);
    }
  }

  const change = <T>(procedure: string, input: object) =>
    cluster.first.admin.mutate<T>(procedure, { reason: 'test', ...input });

  const isCopied = async (): Promise<boolean> => {
    const hasCopy = (holder: Gateway, name: string) =>
      readdirSync(holder.layout.shadow, { recursive: true }).some((path) => String(path).endsWith(name));
    return cluster.gateways.every((owner, n) =>
      [owner.layout.spoolReady, owner.layout.spoolRetained]
        .flatMap(files)
        .every((name) => hasCopy(cluster.gateways[1 - n]!, name)),
    );
  };

  const copied = () => eventually(() => isCopied().catch(() => false), 'not copied');

  const pair = {
    cluster,
    deferred,
    rejected,
    mails,
    eventually,
    synchronise,
    copied,
    change,
    template: async (name: string) =>
      parse((await succeeds(cli(cluster.first.settingsFile, 'policy', 'template', name))).out),
    async publish(ruleSet: object) {
      const { version } = await cluster.first.admin.query<{ version: number }>('policy.state');
      await cluster.first.admin.mutate('policy.saveDraft', { book: ruleSet, version });
      await change('policy.publish', { version: version + 1 });
    },
    /** Returns its ID. */
    async importKey(file: Buffer): Promise<string> {
      const input = { fileName: 'key', base64: file.toString('base64'), password: '' };
      return (await change<{ entries: { id: string }[] }>('certificates.import', input)).entries[0]!.id;
    },
    /** The body begins with `secret`, which no other message has unless it quotes this one. */
    async send(
      via: Gateway,
      to: string[],
      { subject = 'Results', headers = '', quote = '', from = ALICE } = {},
    ) {
      const secret = `finding-${++serial}-end`;
      const messageId = `<message-${serial}@${from.split('@')[1]}>`;
      const mail = `From: ${from}\r\nTo: ${to.join(', ')}\r\nSubject: ${subject}\r\nMessage-ID: ${messageId}\r\n${headers}\r\n${secret}\r\n${quote}\r\n`;
      const reply = await submit(from === ALICE ? via.insidePort : via.outsidePort, { from, to, mail });
      return { secret, messageId, spoolId: reply.slice(reply.lastIndexOf(' ') + 1) };
    },
    processed: () =>
      eventually(
        () => cluster.gateways.every(({ layout }) => files(layout.spoolReady).length === 0),
        'not processed',
      ),
    /** The passwords in the notices that the sender has received. */
    passwords: () => [
      ...new Set(
        mails(ALICE).flatMap((mail) =>
          [...readableText(mail).matchAll(/Password: (\d+)\s/g)].map((match) => match[1]!),
        ),
      ),
    ],
    async quarantine() {
      const lists = cluster.gateways.map(({ admin }) => admin.query<QuarantineRow[]>('queue.held'));
      return (await Promise.all(lists)).flat();
    },
    async drain(gateway: Gateway) {
      const command = ['cluster', 'drain', `gw-${cluster.gateways.indexOf(gateway) + 1}`, '--reason', 'test'];
      await succeeds(cli(cluster.first.settingsFile, ...command));
      await succeeds(cli(cluster.first.settingsFile, ...command, '--cancel'));
      await synchronise();
    },
    /** Waits until every message has its second copy, and then continues like `killNow`. */
    async kill(gateway: Gateway) {
      await copied();
      await pair.killNow(gateway);
    },
    /** Starts it again once the other gateway has taken over. Its etcd keeps running. */
    async killNow(gateway: Gateway) {
      await killAll(gateway);
      const { layout } = cluster.gateways.find((other) => other !== gateway)!;
      const hasCopies = async () =>
        readdirSync(layout.shadow, { recursive: true }).some((path) => String(path).endsWith('.sgf'));
      await eventually(async () => !(await hasCopies().catch(() => true)), 'not taken over');
      await gateway.start();
      for (const member of cluster.gateways) await cluster.waitUntilHealthy(member);
      await synchronise();
    },
    async remove() {
      await cluster.remove();
      await hop.close();
    },
  };
  try {
    await cluster.init();
    await cluster.join('gateway', cluster.first, secondSettings);
    await addDomain(cluster.first, 'example.org');
    for (const member of cluster.gateways) await cluster.waitUntilHealthy(member);
    await synchronise();
  } catch (error) {
    await pair.remove();
    throw error;
  }
  return pair;
}
