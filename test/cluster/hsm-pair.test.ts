/**
 * The pair of docs/guides/hsm.md, with a SoftHSM token on each machine and every kind of key generated in it. One gateway
 * is destroyed with its token and replaced, and then the other.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { parse } from 'yaml';
import { HSM_KEY_KINDS } from '#domain/pki/keys/key-storage-policy.ts';
import type { HsmKeysOverview } from '#node/admin/features/pki/hsm-keys/hsm-keys-service.ts';
import { createHsmClient } from '#node/pki/hsm/client.ts';
import {
  type FinishedCommand,
  type GuideCommand,
  readGuide,
  runGuide,
} from '#test/support/cluster/guide-commands.ts';
import { type GuidePair, guidePair, HOSTS, PAIR_GUIDE, SERVICE } from '#test/support/cluster/guide-pair.ts';
import { describeInOwnNetwork } from '#test/support/cluster/own-network.ts';
import type { CliResult } from '#test/support/cluster/run-cluster.ts';
import { type SubnetGateway, subnetGateway } from '#test/support/cluster/subnet-gateway.ts';
import {
  type EncryptedReply,
  type FourMethods,
  fourMethods,
  type Listeners,
  METHODS,
  rulesFor,
  type SentMessage,
} from '#test/support/gateway/four-methods.ts';
import { until } from '#test/support/gateway/until.ts';
import { type SoftHsm, type SoftToken, softHsm } from '#test/support/node/pki/hsm/softhsm.ts';

const DOMAIN = 'example.com';
const ALL_HOSTS: Readonly<Record<string, string>> = {
  ...HOSTS,
  'gateway-3.example.com': '192.0.2.13',
  'gateway-4.example.com': '192.0.2.14',
  'gateway-3': '192.0.2.13',
  'gateway-4': '192.0.2.14',
};
const REASON = ['--reason', 'test'];
const WITHIN_MS = 240_000;
const FINGERPRINT = /(?:[0-9a-f]{4} ){15}[0-9a-f]{4}/;
const JOIN_COMMAND = /sealgate cluster join \S+:\d+ \S+/;
/** The only warning that is expected to remain after a gateway is lost. */
const EXPOSED_CERTIFICATE = 'A removed gateway knows the private key of the shared certificate';
const COMMANDS_MAX = 6;
const HSM_GUIDE = readGuide('docs/guides/hsm.md');
const PAIR_COMMANDS = HSM_GUIDE.filter(({ section }) => section === 'Set up a pair');
const REPLACEMENT_COMMANDS = HSM_GUIDE.filter(({ section }) => section === 'Replace a gateway and its token');

interface Machine extends SubnetGateway, Listeners {
  /** A machine that joins takes the first free name, which may be that of a lost gateway. */
  name: string;
  readonly soft: SoftHsm;
  readonly token: SoftToken;
  /** As `hsm setup` has printed it. */
  fingerprint?: string;
}

describeInOwnNetwork('a pair with a token each', import.meta.filename, ALL_HOSTS, () => {
  const machines: Machine[] = [];
  const sent: SentMessage[] = [];
  const oldMail: EncryptedReply[] = [];
  let pair: GuidePair;
  let mail: FourMethods;
  let issuingCa: string;

  const output = (): string =>
    machines.map(({ name, output }) => `── ${name}\n${output().slice(-5000)}`).join('\n');
  const listHsmKeys = async ({ admin }: Machine) =>
    (await admin.query<HsmKeysOverview>('residentKeys.read')).keys;

  function addToken(name: string, gateway: SubnetGateway, soft: SoftHsm): Machine {
    Object.assign(process.env, soft.env);
    const listeners = { host: ALL_HOSTS[name], insidePort: 2525, outsidePort: 25 };
    machines.push({ ...gateway, ...listeners, name, soft, token: soft.makeToken(name) });
    return machines.at(-1)!;
  }

  /** A further machine as the package leaves it, with an initialised token. */
  async function install(): Promise<Machine> {
    const name = `gateway-${machines.length + 1}`;
    const soft = softHsm();
    const packaged = parse(readFileSync('deploy/debian/sealgate.yaml', 'utf8'));
    const host = pair.network.add(`${ALL_HOSTS[name]}/24`);
    const gateway = subnetGateway(host, join(pair.folder, name), packaged, { hostname: name, env: soft.env });
    const machine = addToken(name, gateway, soft);
    await machine.powerOn();
    return machine;
  }

  async function destroy(machine: Machine): Promise<void> {
    await machine.powerOff();
    rmSync(machine.layout.root, { recursive: true });
    machine.soft.remove();
  }

  /** Waits until the command's exit code and output are as expected. */
  async function waitForCommand(
    machine: Machine,
    command: string,
    code: number,
    pattern = /^/,
  ): Promise<string> {
    let last = '';
    const isExpected = async (): Promise<boolean> => {
      const result = await machine.shell(command);
      last = result.out + result.error;
      return result.code === code && pattern.test(last);
    };
    await until(isExpected, WITHIN_MS, () => `${machine.name}# ${command}\n${last}\n${output()}`);
    return last;
  }

  /** Enters the PINs, and compares the fingerprints as the guide says. `prose` does what the guide says between commands. */
  function followGuide(
    commands: readonly GuideCommand[],
    [first, second]: readonly [Machine, Machine],
    prose: (next: GuideCommand, earlier: readonly FinishedCommand[]) => Promise<string | undefined>,
  ): Promise<FinishedCommand[]> {
    const byName = { 'gateway-1': first, 'gateway-2': second };
    return runGuide(commands, byName, {
      async before(command, earlier) {
        const text = (await prose(command, earlier)) ?? command.text;
        const { pin, soPin } = byName[command.machine].token;
        if (/hsm setup/.test(text)) return `echo ${pin} | ${text}`;
        return /hsm (dis)?trust/.test(text) ? `echo ${soPin} | ${text}` : text;
      },
      after({ machine, text, out, error }) {
        const own = byName[machine];
        const other = own === first ? second : first;
        if (/hsm setup/.test(text)) own.fingerprint = FINGERPRINT.exec(out)?.[0];
        if (/hsm trust/.test(text))
          assert.match(error, new RegExp(`^${other.name} +${other.fingerprint}$`, 'm'));
      },
    });
  }

  const isFirstTrust = ({ text, machine }: GuideCommand): boolean =>
    /hsm trust/.test(text) && machine === 'gateway-1';

  const isDrill = ({ text }: GuideCommand): boolean => text.includes('cluster drill');

  /** Runs the join command found in `printed`. */
  async function joinCluster(machine: Machine, printed: string): Promise<void> {
    const { code, out, error } = await machine.shell(JOIN_COMMAND.exec(printed)?.[0] ?? assert.fail(printed));
    assert.equal(code, 0, out + error);
    assert.match(out, /waits for the cluster key.*sealgate hsm trust/);
    machine.name = parse(readFileSync(machine.settingsFile, 'utf8')).node;
  }

  /** Neither gateway warns of anything, and both have every key in their own token. */
  async function assertHealthy(members: readonly Machine[]): Promise<void> {
    for (const machine of members) {
      await waitForCommand(machine, 'sealgate cluster', 0);
      await waitForCommand(
        machine,
        `! sealgate status | grep -E '^(!|key +on)' | grep -v '${EXPOSED_CERTIFICATE}'`,
        0,
      );
      await waitForCommand(
        machine,
        'sealgate hsm move-in --dry-run',
        0,
        /^the cluster key is stored in the HSMs\n$/,
      );
      const names = members.map(({ name }) => name).sort();
      for (const { keyId, gateways } of await listHsmKeys(machine)) assert.deepEqual(gateways, names, keyId);
    }
  }

  /** A new user sends by every method, with a certificate from the original CA. Encrypted replies to that user are kept for later. */
  async function exchangeMail(via: Machine, user: string): Promise<void> {
    const messages = await mail.send(via, user);
    await mail.assertRead(messages, via.admin);
    await mail.assertProven(messages);
    assert.equal(await mail.issuerOf(messages[0]!), issuingCa);
    sent.push(...messages);
    oldMail.push(...(await mail.encryptReplies(via.admin, user)));
  }

  /** Destroys the machine just after one user's mail was read, with a new webmail password, and another's was accepted. */
  async function destroyAfterMail(machine: Machine): Promise<void> {
    const early = await mail.send(machine, `early-${machine.name}`);
    await mail.assertProven(early);
    sent.push(...early);
    oldMail.push(...(await mail.encryptReplies(machine.admin, `early-${machine.name}`)));
    await mail.assertRead(early, machine.admin);
    sent.push(...(await mail.send(machine, `late-${machine.name}`)));
    await destroy(machine);
  }

  async function assertNothingLost(via: Machine): Promise<void> {
    await mail.assertProven(sent); // First, because it waits for the takeover.
    await mail.assertRead(sent, via.admin);
    await mail.assertDecrypted(via, oldMail);
    mail.assertNoLeak();
  }

  async function assertNoKeyWarning(machine: Machine, ...args: string[]): Promise<void> {
    const { code, out, error } = await machine.attempt('cluster', ...args, ...REASON, '--dry-run');
    assert.equal(code, 0, out + error);
    assert.doesNotMatch(out + error, /HSMs? alone/);
  }

  /** `admit` does step 2 of the guide. Until the survivor's token trusts the new token, the new one gets no key. */
  async function replaceByGuide(
    lost: Machine,
    survivor: Machine,
    admit: (machine: Machine) => Promise<void>,
  ) {
    const machine = await install();
    await followGuide(REPLACEMENT_COMMANDS, [survivor, machine], async (command) => {
      if (/FINGERPRINT/.test(command.text)) {
        await waitForCommand(survivor, 'sealgate status | grep distrust', 0, new RegExp(lost.fingerprint!));
        return command.text.replace('FINGERPRINT', lost.fingerprint!);
      }
      if (!isFirstTrust(command)) return undefined;
      await admit(machine);
      const untrusted = new RegExp(
        `for the token of ${machine.name}: sealgate hsm trust$.*Only one gateway can use`,
        'ms',
      );
      await waitForCommand(survivor, 'sealgate status', 1, untrusted);
      await assertHasNoKey(machine, survivor);
      return undefined;
    });
    return machine;
  }

  async function assertHasNoKey(machine: Machine, survivor: Machine): Promise<void> {
    const own = createHsmClient(machine.layout);
    const other = createHsmClient(survivor.layout);
    try {
      const [id = assert.fail('no cluster key')] = await other.sealingKeys({});
      const recipientKey = await own.wrappingKey({});
      await assert.rejects(other.wrapSealingKey({ id, recipientKey }), { code: 'not-trusted' });
      assert.deepEqual(await own.sealingKeys({}), []);
      for (const { gateways } of await listHsmKeys(survivor)) assert.ok(!gateways.includes(machine.name));
    } finally {
      own.close();
      other.close();
    }
  }

  before(async () => {
    const first = softHsm();
    const second = softHsm();
    pair = await guidePair({ env: { 'gateway-1': first.env, 'gateway-2': second.env } });
    addToken('gateway-1', pair.first, first);
    addToken('gateway-2', pair.second, second);
    const delivered = () => pair.mailboxes.mails;
    mail = fourMethods({ domain: DOMAIN, delivered, output, webmailUrl: `https://${SERVICE}` });
  });
  after(async () => {
    for (const machine of machines) await machine.powerOff();
    for (const { soft } of machines) soft.remove();
    mail?.remove();
    await pair?.remove();
  });

  it(`needs at most ${COMMANDS_MAX} commands for the HSMs, and passes the drill`, async () => {
    const [first, second] = machines as [Machine, Machine];
    const commands = await followGuide(PAIR_COMMANDS, [first, second], async (command) => {
      if (isFirstTrust(command)) await pair.follow(PAIR_GUIDE.filter((step) => !isDrill(step)));
      return undefined;
    });
    assert.ok(commands.length <= COMMANDS_MAX);
    // The Internet cannot reach example.com.
    await first.sealgate('checklist', 'dismiss', 'public-links', ...REASON);
    await assertHealthy([first, second]);
    assert.match((await pair.follow(PAIR_GUIDE.filter(isDrill)))[0]!.out, /passed/);
  });

  it('generates every kind of key in the tokens, and sends by all four methods', async () => {
    const [first, second] = machines as [Machine, Machine];
    await first.sealgate(
      'policy',
      'draft',
      first.file('rules.yaml', { version: 1, rules: rulesFor(METHODS, true) }),
    );
    await first.sealgate('policy', 'publish', ...REASON);
    const { name } = JSON.parse(await first.sealgate('dkim', 'create', DOMAIN, '--json'));
    await first.sealgate('dkim', 'activate', DOMAIN, name, '--skip-dns-check');
    await mail.exchangeKeys(first.admin);
    issuingCa = await mail.issuerOf((await mail.send(first, 'alice', ['smime']))[0]!);
    await exchangeMail(second, 'bert');
    const keys = await listHsmKeys(first);
    assert.deepEqual([...new Set(keys.map(({ kind }) => kind))].sort(), [...HSM_KEY_KINDS].sort());
    assert.ok(keys.some(({ owner, status }) => /^people-\d+$/.test(owner) && status === 'active'));
    await assertHealthy([first, second]);
  });

  it('loses nothing when the voter and its token are destroyed', async () => {
    const [first, second] = machines as [Machine, Machine];
    await destroyAfterMail(first);
    const offline = await mail.send(second, 'offline');
    sent.push(...offline);
    // The admin API exports a key that was generated offline only once it is in the event log.
    await mail.assertRead(
      offline.filter(({ method }) => method !== 'openpgp'),
      second.admin,
    );
    await mail.assertProven(offline);
    await waitForCommand(
      second,
      'sealgate cluster recover --confirm-dead gateway-1 --reason test --dry-run',
      0,
    );
    await assertNoKeyWarning(second, 'recover', '--confirm-dead', first.name);
    await second.sealgate('cluster', 'recover', '--confirm-dead', first.name, ...REASON);
    await assertNothingLost(second);
    oldMail.push(...(await mail.encryptReplies(second.admin, 'offline')));
  });

  it('gives the replacement every key, but only once its token is trusted', async () => {
    const [first, second] = machines as [Machine, Machine];
    const third = await replaceByGuide(first, second, async (machine) =>
      joinCluster(machine, await waitForCommand(second, 'sealgate cluster token', 0)),
    );
    await assertHealthy([second, third]);
    await exchangeMail(third, 'clara');
  });

  it('loses nothing when the other gateway and its token are destroyed', async () => {
    const [, second, third] = machines as [Machine, Machine, Machine];
    await third.sealgate('cluster', 'switchover', ...REASON);
    await destroyAfterMail(second);
    await assertNoKeyWarning(third, 'replace', second.name);
    await assertNothingLost(third);
  });

  it('still sends and decrypts mail after both original machines have been replaced', async () => {
    const [, second, third] = machines as [Machine, Machine, Machine];
    let replacing: Promise<CliResult> | undefined;
    const fourth = await replaceByGuide(second, third, async (machine) => {
      replacing = third.shell(`sealgate cluster replace ${second.name} --reason test >replace.log 2>&1`);
      await joinCluster(machine, await waitForCommand(third, 'cat replace.log', 0, JOIN_COMMAND));
    });
    assert.equal((await replacing)?.code, 0, (await third.shell('cat replace.log')).out);
    await assertHealthy([third, fourth]);
    await exchangeMail(fourth, 'dora');
    await assertNothingLost(fourth);
  });
});
