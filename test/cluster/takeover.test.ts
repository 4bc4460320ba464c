/**
 * A gateway dies permanently or is paused under load. The other gateway delivers everything it had accepted with 250,
 * and it does not deliver what was taken over. Uses real processes and a real etcd.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { killAll, listPids } from '#test/support/cluster/kill-gateway.ts';
import { ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import { listChildren } from '#test/support/fault/process-tree.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';

const WITHIN_MS = 180_000;
const LOAD_MAILS = 100; // When the gateway dies, many messages are in flight and many are already delivered and discarded.
const SENDERS = 6;
const DOMAIN = 'ours.example';
/** Routed to the normal sink, because the scripted next hops inspect every byte. */
const LARGE_DOMAIN = 'large.example';
/** Holding the messages in memory would more than double what the process otherwise needs. */
const LARGE_MB_MAX = 420;
const DEFERRED_RECIPIENT = `waits@${DOMAIN}`;
const DEFERRAL_REPLY = '451 4.2.0 not now';

let cluster: ScratchCluster;
let survivor: Gateway;
let victim: Gateway;
/** The next hop of each gateway. */
let survivorHop: NextHop;
let victimHop: NextHop;
let serial = 0;

function settingsWith(hop: NextHop): Record<string, object> {
  const route = { domain: DOMAIN, host: '127.0.0.1', port: hop.port, tls: 'none' };
  return { send: { routes: [route], retryAfterMs: [500] } };
}

before(async () => {
  survivorHop = await nextHop();
  victimHop = await nextHop();
  cluster = await ScratchCluster.start({ settings: settingsWith(survivorHop) });
  await cluster.init();
  survivor = cluster.first;
  victim = await cluster.join('gateway', cluster.first, settingsWith(victimHop));
  for (const domain of [DOMAIN, LARGE_DOMAIN]) {
    await survivor.admin.mutate('people.addDomain', { domain, reason: 'test' });
  }
  await waitUntilClustered();
});
after(async () => {
  await cluster?.remove();
  await survivorHop.close();
  await victimHop.close();
});

/** Waits until the gateways know each other and copy messages before accepting them. */
async function waitUntilClustered(): Promise<void> {
  await cluster.waitForStatus(
    survivor,
    ({ members, writable }) => writable && members.every(({ alive }) => alive),
  );
  for (const gateway of [survivor, victim]) {
    await until(
      () => existsSync(gateway.layout.spoolPolicy),
      WITHIN_MS,
      () => cluster.output(),
    );
  }
  // `receive` knows the domain, and each gateway knows that the other is alive.
  await until(
    () => Promise.all([send(victim), send(victim, `b@${LARGE_DOMAIN}`)]).then(Boolean, () => false),
    WITHIN_MS,
    () => cluster.output(),
  );
}

/** For every message that was accepted with 250. */
const spoolIds = new Map<string, string>();

/** Returns the message's name if it was accepted with 250. */
async function send(gateway: Gateway, to = `b@${DOMAIN}`): Promise<string> {
  serial += 1;
  const name = `load-${serial}`;
  const mail = `From: a@partner.example\r\nSubject: ${name}.\r\nMessage-ID: <${name}@partner.example>\r\n\r\n${name}\r\n`;
  const reply = await submit(gateway.outsidePort, { from: 'a@partner.example', to: [to], mail });
  spoolIds.set(name, reply.slice(reply.lastIndexOf(' ') + 1));
  return name;
}

/** The number of deliveries by name. */
function countDeliveries(...hops: NextHop[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { raw } of hops.flatMap((hop) => hop.mails)) {
    const name = /^Subject: (load-\d+)\./m.exec(raw.toString('latin1'))?.[1] ?? '';
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return counts;
}

/** The spool IDs of the copies that a gateway holds. */
const readCopies = ({ layout }: Gateway): ReadonlySet<string> =>
  new Set(
    readdirSync(layout.shadow, { recursive: true, encoding: 'utf8' }).map((path) => basename(path, '.sgf')),
  );
const isAmongCopies = (copies: ReadonlySet<string>, name: string): boolean =>
  copies.has(spoolIds.get(name) ?? '');

/** Sends over several connections until stopped, and collects the messages accepted with 250. */
function startLoad(gateway: Gateway): { readonly accepted: readonly string[]; stop(): Promise<string[]> } {
  let isRunning = true;
  const accepted: string[] = [];
  const senders = Array.from({ length: SENDERS }, async () => {
    while (isRunning) {
      const name = await send(gateway).catch(() => null);
      if (name !== null) accepted.push(name);
      else await new Promise((resolve) => setTimeout(resolve, 20));
    }
  });
  return {
    accepted,
    async stop() {
      isRunning = false;
      await Promise.all(senders);
      return accepted;
    },
  };
}

const readOwnSpool = (gateway: Gateway): { epoch: number; returning: unknown } =>
  JSON.parse(readFileSync(`${gateway.layout.shadow}/own.json`, 'utf8'));

/** The resident memory of one of a gateway's processes, in MB. */
function readResidentMb(gateway: Gateway, part: string): number {
  const found = listChildren(gateway.process().pid as number).find(({ name }) => name === part);
  const pages = found ? readFileSync(`/proc/${found.pid}/statm`, 'latin1').split(' ')[1] : '0';
  return (Number(pages) * 4096) / 1024 / 1024;
}

describe('a gateway that dies permanently', () => {
  it('loses nothing that it accepted with 250, and a message is delivered twice only if its copy was not yet discarded', async () => {
    // It starts delivering only once its lease is confirmed.
    const first = await send(victim);
    await until(
      () => countDeliveries(victimHop).has(first),
      WITHIN_MS,
      () => cluster.output(),
    );
    // All other messages may be delivered by the time it dies. This one guarantees that there is something to take
    // over.
    victimHop.script = { on: (line) => (line.includes(DEFERRED_RECIPIENT) ? DEFERRAL_REPLY : undefined) };
    const waiting = await send(victim, DEFERRED_RECIPIENT);
    const running = startLoad(victim);
    await until(
      () =>
        running.accepted.length >= LOAD_MAILS &&
        running.accepted.some((name) => !isAmongCopies(readCopies(survivor), name)),
      WITHIN_MS,
      () => `${running.accepted.length} accepted\n${cluster.output()}`,
    );
    await killAll(victim);
    const copied = readCopies(survivor);
    const accepted = [waiting, ...(await running.stop())];
    const listMissing = (): string[] =>
      accepted.filter((name) => !countDeliveries(survivorHop, victimHop).has(name));
    await until(
      () => listMissing().length === 0,
      WITHIN_MS,
      () =>
        `${listMissing().length} of ${accepted.length} lost: ${listMissing().slice(0, 5)}\n${cluster.output()}`,
    );
    const duplicates = accepted.filter(
      (name) => (countDeliveries(survivorHop, victimHop).get(name) ?? 0) > 1,
    );
    console.log(
      `${accepted.length} accepted, ${countDeliveries(survivorHop).size} taken over, ${duplicates.length} delivered twice`,
    );
    // The only duplicates are copies that the owner had not yet been able to discard.
    const isCopied = (name: string): boolean => isAmongCopies(copied, name);
    assert.deepEqual(
      duplicates.filter((name) => !isCopied(name)),
      [],
    );
    assert.ok(
      accepted.some((name) => !isCopied(name)),
      'copies of delivered messages were discarded',
    );
  });

  it('returns under a new epoch, and delivers nothing that was taken over', async () => {
    const deliveriesBefore = countDeliveries(victimHop);
    victimHop.script = {};
    await victim.start();
    await until(
      () => readOwnSpool(victim).epoch >= 3 && readOwnSpool(victim).returning === null,
      WITHIN_MS,
      () => cluster.output(),
    );
    const name = await send(victim);
    await until(
      () => countDeliveries(victimHop).has(name),
      WITHIN_MS,
      () => cluster.output(),
    );
    // A message that was on its disk but not yet acknowledged may be delivered now, because no other gateway had it.
    const newDeliveries = [...countDeliveries(victimHop)].filter(
      ([id, count]) => count > (deliveriesBefore.get(id) ?? 0),
    );
    assert.deepEqual(
      newDeliveries.filter(([id]) => countDeliveries(survivorHop).has(id)),
      [],
    );
  });
});

describe('a paused gateway', () => {
  it('does not deliver the messages that were taken over during the pause', async () => {
    victimHop.script = { on: (line) => (line.startsWith('RCPT') ? DEFERRAL_REPLY : undefined) };
    const names = [await send(victim), await send(victim), await send(victim)];
    const countRcptCommands = (): number => victimHop.lines.filter((line) => line.startsWith('RCPT')).length;
    const rcptCountBefore = countRcptCommands();
    await until(
      () => countRcptCommands() > rcptCountBefore,
      WITHIN_MS,
      () => 'nothing was tried',
    );
    const { epoch } = readOwnSpool(victim);
    const pids = listPids(victim);
    for (const pid of pids) process.kill(pid, 'SIGSTOP');
    await until(
      () => names.every((name) => countDeliveries(survivorHop).has(name)),
      WITHIN_MS,
      () => cluster.output(),
    );
    victimHop.script = {};
    for (const pid of pids) process.kill(pid, 'SIGCONT');
    await until(
      () => readOwnSpool(victim).epoch >= epoch + 2 && readOwnSpool(victim).returning === null,
      WITHIN_MS,
      () => cluster.output(),
    );
    const late = await send(victim);
    await until(
      () => countDeliveries(victimHop).has(late),
      WITHIN_MS,
      () => cluster.output(),
    );
    assert.deepEqual(
      names.filter((name) => countDeliveries(victimHop).has(name)),
      [],
    );
    await until(
      () => readdirSync(victim.layout.queueReady).length === 0,
      WITHIN_MS,
      () => `left in the queue: ${readdirSync(victim.layout.queueReady)}`,
    );
  });
});

describe('eight concurrent messages of 50 MB', () => {
  it('are all copied and accepted, and the copying processes use little memory', async () => {
    const line = `${'x'.repeat(76)}\r\n`;
    const mail = Buffer.from(`Subject: large\r\n\r\n${line.repeat((50 * 1024 * 1024) / line.length)}`);
    const peakMb = { sends: 0, holds: 0 };
    const sampling = setInterval(() => {
      peakMb.sends = Math.max(peakMb.sends, readResidentMb(victim, 'peer'));
      peakMb.holds = Math.max(peakMb.holds, readResidentMb(survivor, 'peer'));
    }, 100);
    const to = [`b@${LARGE_DOMAIN}`];
    const submissions = Array.from({ length: 8 }, () =>
      submit(victim.outsidePort, { from: 'a@partner.example', to, mail }),
    );
    const replies = await Promise.all(submissions);
    clearInterval(sampling);
    console.log(
      `peer processes: ${Math.round(peakMb.sends)} MB where sent, ${Math.round(peakMb.holds)} MB where held`,
    );
    assert.ok(replies.every((reply) => reply.startsWith('250')));
    assert.ok(peakMb.sends < LARGE_MB_MAX && peakMb.holds < LARGE_MB_MAX, JSON.stringify(peakMb));
    assert.doesNotMatch(cluster.output(), /ENHANCE_YOUR_CALM|without a copy/);
  });
});
