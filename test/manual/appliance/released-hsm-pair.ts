/**
 * A pair that runs 1.0.0 with a SoftHSM token each, and so has every key in one token only, is upgraded with waiting mail.
 * The commands of docs/guides/hsm.md then make it survive the loss of a gateway. Needs etcd.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { HsmKeysOverview } from '#node/admin/features/pki/hsm-keys/hsm-keys-service.ts';
import type { MasterKeyStatus } from '#node/admin/features/pki/master-key/master-key-service.ts';
import { type GuideMachine, readGuide, runGuide } from '#test/support/cluster/guide-commands.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { cli, cliUnder } from '#test/support/cluster/run-cluster.ts';
import { freePort } from '#test/support/free-port.ts';
import { publishRules } from '#test/support/gateway/dkim-stage.ts';
import {
  type EncryptedReply,
  fourMethods,
  rulesFor,
  type SentMessage,
} from '#test/support/gateway/four-methods.ts';
import { type MailCatcher, mailCatcher } from '#test/support/gateway/mail-catcher.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { type SoftHsm, type SoftToken, softHsm } from '#test/support/node/pki/hsm/softhsm.ts';
import { releasedGateways } from './released-gateways.ts';

const RELEASE_1_0_0 = 'c43056c';
const DOMAIN = 'example.org';
const METHODS = ['smime', 'openpgp'] as const;
const REASON = ['--reason', 'test'];
const COMMANDS = readGuide('docs/guides/hsm.md').filter(({ section }) =>
  /upgrade from 1\.0\.0/.test(section),
);

interface Site {
  readonly gateway: Gateway;
  readonly soft: SoftHsm;
  readonly token: SoftToken;
}

describe('a pair with HSMs that runs 1.0.0', () => {
  const pair = releasedGateways(RELEASE_1_0_0);
  const sites: Site[] = [];
  const sent: SentMessage[] = [];
  const oldMail: EncryptedReply[] = [];
  let hop: MailCatcher;
  let isDeferring = false;
  const mail = fourMethods({ domain: DOMAIN, delivered: () => hop.mails, output: pair.output });
  const keysOn = async ({ admin }: Gateway) => (await admin.query<HsmKeysOverview>('residentKeys.read')).keys;
  const masterKey = () => pair.gateways[0]!.admin.query<MasterKeyStatus>('keyHome.status');

  async function addSite(start: (settings: Record<string, object>) => Promise<Gateway>): Promise<Site> {
    const soft = softHsm();
    const token = soft.makeToken(`token-${sites.length + 1}`);
    const routes = [DOMAIN, ...METHODS.map((method) => `${method}.example`)].map((domain) => ({
      domain,
      host: '127.0.0.1',
      port: hop.port,
      tls: 'none',
    }));
    sites.push({
      soft,
      token,
      gateway: await start({ hsm: token.settings, send: { routes, retryAfterMs: [2000] } }),
    });
    return sites.at(-1)!;
  }

  /** The shell runs the printed command with this gateway's program and settings, and enters the security officer's PIN. */
  const getShell = ({ gateway, soft, token }: Site): GuideMachine => ({
    shell(text) {
      const script = `sealgate() { echo ${token.soPin} | "$node" "$main" "$@" --config "$file"; }; node=$0 main=$1 file=$3; ${text}`;
      return cliUnder(
        ['env', `SOFTHSM2_CONF=${soft.env.SOFTHSM2_CONF}`, 'sh', '-c', script],
        gateway.settingsFile,
      );
    },
  });

  before(async () => {
    hop = await mailCatcher('127.0.0.1', await freePort(), () => (isDeferring ? 451 : undefined));
    const { gateway: voter } = await addSite(pair.startVoter);
    await addOurDomain(voter, DOMAIN);
    await publishRules(voter, rulesFor(METHODS, false));
    await addSite(pair.addStandby);
    await pair.eventually(async () => (await masterKey()).missing.every(({ trust }) => trust !== null));
    for (const { gateway, trust } of (await masterKey()).missing) {
      const site = sites[gateway === 'gw-1' ? 0 : 1]!;
      Object.assign(process.env, site.soft.env);
      pair.runReleased(site.gateway.settingsFile, ['hsm', 'trust', trust!.key], `${site.token.soPin}\n`);
    }
    await pair.eventually(async () => (await masterKey()).missing.length === 0);
    pair.runReleased(voter.settingsFile, ['hsm', 'move-in', ...REASON]);
    await pair.eventually(async () => (await masterKey()).home === 'token');
    pair.runReleased(voter.settingsFile, [
      'hsm',
      'new-keys',
      'authorities,signing,decryption,openpgp',
      ...REASON,
    ]);
    pair.runReleased(voter.settingsFile, ['ca', 'create', ...REASON]);
    await mail.exchangeKeys(voter.admin);
    for (const [index, { gateway }] of sites.entries()) {
      await mail.assertRead(await mail.send(gateway, `user-${index}`, METHODS), gateway.admin);
      oldMail.push(...(await mail.encryptReplies(gateway.admin, `user-${index}`)));
    }
    assert.ok((await keysOn(voter)).every(({ gateways }) => gateways.length === 1));
  });
  after(async () => {
    await pair.remove();
    await hop?.close();
    for (const { soft } of sites) soft.remove();
    mail.remove();
  });

  it('delivers the mail that waited for the next hop, or for a key of the gateway that was being upgraded', async () => {
    isDeferring = true;
    for (const index of [1, 0]) {
      const { gateway, soft } = sites[index]!;
      const other = sites[1 - index]!.gateway;
      sent.push(...(await mail.send(gateway, `user-${index}`, METHODS)));
      await gateway.stop();
      sent.push(...(await mail.send(other, `user-${index}`, METHODS)));
      await pair.startUpgraded(gateway, soft.env);
      sent.push(...(await mail.send(gateway, `user-${1 - index}`, METHODS)));
    }
    isDeferring = false;
    await mail.assertRead(sent, pair.gateways[0]!.admin);
    for (const gateway of pair.gateways) await mail.assertDecrypted(gateway, oldMail);
    mail.assertNoLeak();
  });

  it('warns of the keys that only one gateway can use', async () => {
    await pair.eventually(async () =>
      /Only one gateway can use/.test((await cli(pair.gateways[0]!.settingsFile, 'status')).out),
    );
  });

  it("has its current keys in both tokens after the guide's commands, and still decrypts old mail", async () => {
    await runGuide(COMMANDS, {
      'gateway-1': getShell(sites[0]!),
      'gateway-2': getShell(sites[1]!),
    });
    for (const gateway of pair.gateways) {
      await mail.assertDecrypted(gateway, oldMail);
      assert.doesNotMatch((await cli(gateway.settingsFile, 'status')).out, /HSM key/);
    }
  });

  it('serves the same users with the voter lost', async () => {
    const [voter, standby] = pair.gateways as [Gateway, Gateway];
    const replies = await mail.encryptReplies(voter.admin, 'user-0');
    await killWithEtcd(voter);
    await mail.assertRead(await mail.send(standby, 'user-0', METHODS), standby.admin);
    await mail.assertDecrypted(standby, replies);
  });
});
