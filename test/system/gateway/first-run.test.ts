/**
 * A real gateway in demo mode, from the command line: the built-in rule sets, a first run that stays in demo mode, and
 * settings changes.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import type { RuleSetTemplate } from '#domain/policy/templates/template-names.ts';
import { awaitRestart } from '#node/admin/cli/commands/config-outcome.ts';
import { type AdminClient, createAdminClient } from '#node/admin/client/admin-client.ts';
import { createApi } from '#node/admin/client/api.ts';
import type { MailboxMessage, MailboxRow } from '#node/admin/features/mail/demo/mailbox-service.ts';
import type { SettingsOutcome, SettingsState } from '#node/admin/features/system/settings/settings-types.ts';
import type { SetupState } from '#node/admin/features/system/setup/setup-types.ts';
import { DEMO_PARTNER, DEMO_PARTNER_PGP } from '#node/mail/demo/demo-material.ts';
import type { DryRunDecision } from '#node/mail/pipeline/dry-run/results.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { runTryOut, type TryOut } from '#test/support/e2e/demo-gateway.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { cli } from '#test/support/node/admin/cli/cli-run.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { PROGRAM } from '#test/support/program.ts';

const WAIT_MS = 120_000;
const NOBODY = 'nobody@partner.example';

let gateway: TryOut;
let admin: AdminClient;
let settingsFile: string;
/** Occupies a port, and is the only server that any address in these tests refers to. */
let portOccupant: NextHop;

before(async () => {
  portOccupant = await nextHop();
  const ca = { crlUrl: `http://127.0.0.1:${portOccupant.port}/try-out.crl` };
  gateway = await runTryOut([process.execPath, PROGRAM], {}, { ca });
  settingsFile = join(gateway.folder, 'sealgate.yaml');
  appendFileSync(settingsFile, '# The password of the relay was hunter2.\n');
  admin = createAdminClient(dataLayout(join(gateway.folder, 'data')));
});
after(async () => {
  await gateway?.remove();
  await portOccupant?.close();
});

async function sealgate(...args: string[]): Promise<{ status: number; output: string }> {
  const { code, out, err } = await cli('--config', settingsFile)(...args);
  return { status: code, output: `${out}${err}` };
}

describe('the built-in rule sets, checked with dry runs', () => {
  const UNENCRYPTED = 'in clear';
  const PDF = 'encrypted PDF';
  const CASES: Record<RuleSetTemplate, Record<'plain' | 'board' | 'foreign', RegExp | string>> = {
    'where-possible': { plain: UNENCRYPTED, board: UNENCRYPTED, foreign: UNENCRYPTED },
    'board-and-hr': { plain: UNENCRYPTED, board: PDF, foreign: UNENCRYPTED },
    'everything-or-pdf': { plain: PDF, board: PDF, foreign: /^back to the sender/ },
  };

  async function dryRun(mail: { sender?: string; to: string | string[]; subject?: string; zone?: string }) {
    const { sender = 'alice@example.org', to, subject = 'Offer', zone = 'inside' } = mail;
    const rest = { sizeBytes: 1000, encrypted: false, signed: false, headers: [], attachments: [] };
    const decisions = await admin.mutate<DryRunDecision[]>('policy.explain', {
      book: 'draft',
      mail: { zone, listener: zone, sender, recipients: [to].flat(), subject, ...rest },
    });
    return decisions.map((decision) => decision.result).join('; ');
  }

  for (const [name, { plain, board, foreign }] of Object.entries(CASES)) {
    it(`give the expected result for each kind of message: ${name}`, async () => {
      const { version } = await admin.query<{ version: number }>('policy.state');
      await admin.mutate('policy.saveDraft', {
        book: ruleSetTemplate(name as RuleSetTemplate, ['hr-*@example.org']),
        version,
      });
      const { draft } = await admin.query<{ draft: { problems: []; gaps: [] } }>('policy.state');
      assert.deepEqual(draft.problems, []);
      assert.deepEqual(draft.gaps, []);
      assert.equal(
        await dryRun({ to: [DEMO_PARTNER, DEMO_PARTNER_PGP, NOBODY, 'carol@example.org'] }),
        `encrypted by smime, signed; encrypted by openpgp, signed; ${plain}; passed on as it is`,
      );
      assert.equal(await dryRun({ to: NOBODY, subject: '{secure} Offer' }), PDF);
      assert.equal(await dryRun({ to: NOBODY, subject: '[secure] Offer' }), PDF);
      assert.equal(await dryRun({ to: NOBODY, subject: '(secure) Offer' }), PDF);
      assert.equal(
        await dryRun({ to: NOBODY, subject: '{secrue} Offer' }),
        'back to the sender: mistyped-command',
      );
      assert.equal(await dryRun({ to: NOBODY, sender: 'hr-lead@example.org' }), board);
      assert.match(await dryRun({ to: NOBODY, sender: 'jo@forwarded.example' }), new RegExp(foreign));
      assert.match(
        await dryRun({ to: NOBODY, sender: '' }),
        /^stripped of subject and text/,
        'a bounce may quote what was decrypted',
      );
      const incoming = { zone: 'outside', sender: DEMO_PARTNER, to: 'alice@example.org' };
      assert.equal(await dryRun(incoming), 'opened and delivered');
      await admin.mutate('policy.discardDraft', { version: version + 1 });
    });
  }

  it('can be printed to a file that `policy draft` accepts', async () => {
    const rulesFile = join(gateway.folder, 'book.yaml');
    writeFileSync(
      rulesFile,
      (await sealgate('policy', 'book', 'board-and-hr', '--always', 'ceo@example.org')).output,
    );
    assert.equal((await sealgate('policy', 'draft', rulesFile, '--dry-run')).status, 0);
    assert.match(readFileSync(rulesFile, 'utf8'), /board-and-hr:\n +- ceo@example.org/);
  });
});

describe('a first run that stays in demo mode', () => {
  const readSetupState = (): Promise<SetupState> => admin.query('setup.state');

  /** The next outgoing message, as its recipient reads it. */
  async function readFirstMessage(): Promise<MailboxMessage['reading']> {
    const listMailbox = (): Promise<MailboxRow[]> => admin.query('mailbox.list');
    await until(async () => (await listMailbox()).length > 0, WAIT_MS, gateway.output);
    return (await admin.query<MailboxMessage>('mailbox.get', { id: (await listMailbox())[0]?.id })).reading;
  }

  it('renames the CA, also for users who already have a certificate, and opens no port', async () => {
    assert.equal((await readSetupState()).isOffered, true);
    await admin.mutate('mailbox.sendSample', { technology: 'smime' });
    assert.match((await readFirstMessage()).signerIssuer, /Example Organisation/);
    const crlUrl = `http://127.0.0.1:${portOccupant.port}/acme.crl`;
    const wizardAnswers = {
      hostname: 'gw.acme.example',
      domains: ['Acme.example'],
      listen: { address: '0.0.0.0', insidePort: await freePort(), outsidePort: await freePort() },
      authority: { kind: 'own', organization: 'Acme', country: 'NL', crlUrl },
      rules: { book: 'where-possible' },
    };
    writeFileSync(join(gateway.folder, 'answers.yaml'), JSON.stringify(wizardAnswers));
    assert.equal((await sealgate('setup', 'answer', join(gateway.folder, 'answers.yaml'))).status, 0);
    const { status, output } = await sealgate('setup', 'apply', '--reason', 'first day');
    assert.equal(status, 0, output);
    assert.doesNotMatch(readFileSync(settingsFile, 'utf8'), /0\.0\.0\.0/);
    const { tryOut, hostname, domains, lines, authority } = await readSetupState();
    assert.equal(tryOut, true);
    assert.equal(hostname, wizardAnswers.hostname);
    assert.deepEqual(domains.toSorted(), ['acme.example', 'example.org']);
    assert.equal(lines, null);
    assert.equal(authority.name, 'Acme Mail CA');
    await admin.mutate('mailbox.clear', {});
    await admin.mutate('setup.sendTestMail', { sender: 'alice@example.org', recipient: DEMO_PARTNER });
    const { signature, signerIssuer } = await readFirstMessage();
    assert.equal(signature, 'valid');
    assert.match(signerIssuer, /Acme Mail CA Issuing 2/);
  });

  it('changes nothing when it is applied again, and is not offered again once declined', async () => {
    assert.equal((await sealgate('setup', 'apply', '--dry-run')).output.trim(), 'nothing would change');
    await admin.mutate('setup.decline', {});
    assert.equal((await readSetupState()).isOffered, false);
  });

  it('does not leave demo mode with a next hop that loops back', async () => {
    const server = { host: '127.0.0.1', port: portOccupant.port, tls: 'none' };
    const mailServer = { kind: 'postfix', ...server, peers: ['127.0.0.1'] };
    const loop = { mailServer, nextHop: { kind: 'relay', ...server }, listen: null };
    await admin.mutate('setup.answer', { answers: loop });
    await assert.rejects(admin.mutate('setup.carryOut', { leaveTryOut: true, reason: 'now' }), /mail loop/);
  });

  it("plans webmail from the wizard's answers, and names what would not work", async () => {
    const port = await freePort();
    async function planFor(changes: object): Promise<{ status: number; output: string }> {
      const answers = {
        organisation: { name: 'Acme Clinic', language: 'nl' },
        listen: { address: '127.0.0.1', insidePort: gateway.insidePort, outsidePort: gateway.outsidePort },
        nextHop: { kind: 'mx' },
        encryption: { content: ['health'] },
        webmail: { kind: 'upload', port },
        ...changes,
      };
      writeFileSync(join(gateway.folder, 'answers.yaml'), JSON.stringify(answers));
      const loaded = await sealgate('setup', 'load', join(gateway.folder, 'answers.yaml'));
      return loaded.status === 0 ? sealgate('setup', 'apply', '--leave-demo', '--dry-run') : loaded;
    }
    const { status, output } = await planFor({});
    assert.equal(status, 0, output);
    assert.match(output, /the name "Acme Clinic".*\nThe language of acme.example is set to nl/);
    assert.match(output, /Responsible for .*: postmaster@acme\.example/);
    assert.ok(output.includes(`built-in webmail at https://gw.acme.example:${port}/`), output);
    assert.match((await planFor({ encryption: { withoutKey: 'webmail-sms' } })).output, /^! .*SMS/m);
    assert.doesNotMatch(
      (await planFor({ encryption: { withoutKey: 'pdf' } })).output,
      /built-in webmail|builtIn/,
    );
    const taken = await planFor({ webmail: { kind: 'upload', port: portOccupant.port } });
    assert.equal(taken.status, 1, taken.output);
    assert.match(taken.output, /Another program/);
    assert.match((await planFor({ webmail: { kind: 'acme' } })).output, /agreesToTerms/);
    assert.match((await planFor({ rules: { book: 'where-possible' } })).output, /either encryption or rules/);
  });
});

describe('changing the settings of a running gateway', () => {
  const changeSetting = async (
    area: string,
    name: string,
    value: unknown,
    more = {},
  ): Promise<SettingsOutcome> => {
    const entries = [{ name, value: JSON.stringify(value) }];
    return awaitRestart(
      createApi(admin),
      await admin.mutate(`settings.change${area}`, { entries, reason: 'test', ...more }),
    );
  };
  const insideListeners = (port: number, more = {}) => [{ name: 'inside', port, zone: 'inside', ...more }];

  it('shows the diff, applies the change, records who and why, and keeps comments in the file but out of the API', async () => {
    const port = await freePort();
    const args = ['config', 'set', 'receive.listeners', JSON.stringify(insideListeners(port))];
    const { status, output } = await sealgate(...args, '--reason', 'ticket 7');
    assert.equal(status, 0, output);
    assert.match(output, new RegExp(`- +port: ${gateway.insidePort}\n[^]*\\+ +port: ${port}\n`));
    assert.ok(await isListening({ host: '127.0.0.1', port }));
    assert.match(readFileSync(settingsFile, 'utf8'), /hunter2/);
    const exposed = JSON.stringify([
      await admin.query('settings.state'),
      await admin.query('audit.events', {}),
    ]);
    assert.match(
      exposed,
      /"kind":"SettingsChanged","atMs":\d+,"actor":"cli","reason":"ticket 7 \(system user /,
    );
    assert.doesNotMatch(exposed, /hunter2/);
  });

  it('restores the file if the admin server cannot start with it, and reports why', async () => {
    const originalSettings = readFileSync(settingsFile, 'utf8');
    const { kind, problem } = await changeSetting('System', 'web.port', portOccupant.port);
    assert.equal(kind, 'put-back');
    assert.match(problem, /sealgate.yaml:\d+: web.port: .* is in use by another program/);
    assert.equal(readFileSync(settingsFile, 'utf8'), originalSettings);
    assert.ok((await fetch(`${gateway.webUrl}/trpc/session.current`)).status < 500);
  });

  it("rejects changes to files, programs, another role's settings, and anything that would lose mail", async () => {
    const route = { domain: '*', host: '127.0.0.1', port: portOccupant.port };
    const passwordFile = join(gateway.folder, 'relay-password');
    writeFileSync(passwordFile, 'secret');
    const routes = [{ ...route, user: 'u', passwordFile }];
    const assertRefused = (area: string, name: string, value: unknown, problem: RegExp, more = {}) =>
      assert.rejects(changeSetting(area, name, value, more), problem, name);
    for (const name of [
      'extensions',
      'hsm',
      'render',
      'data',
      'tryOut',
      'cluster.etcd.binary',
      'send.tlsCaFile',
    ])
      await assertRefused('System', name, 'x', /only on the host/);
    await assertRefused('Network', 'send.routes', routes, /send.routes.passwordFile: files and programs/);
    await assertRefused(
      'Network',
      'portal',
      { tlsCertificate: passwordFile, tlsKey: passwordFile },
      /files and programs/,
    );
    await assertRefused('System', 'send.routes', [route], /is managed by the network operator/);
    await assertRefused('Network', 'hostname', 'a\r\nX: y', /enter a name/);
    await assertRefused(
      'Network',
      'receive.listeners',
      insideListeners(portOccupant.port, { address: '0.0.0.0', peers: ['192.0.2.1'] }),
      /would be lost/,
    );
    await assertRefused('Network', 'send.mtaSts', false, /in the meantime/, { version: '0' });

    const originalSettings = readFileSync(settingsFile, 'utf8');
    writeFileSync(
      settingsFile,
      `${originalSettings.replace('tryOut: true', 'tryOut: false')}send: ${JSON.stringify({ routes })}\n`,
    );
    assert.deepEqual((await admin.query<SettingsState>('settings.state')).pending, ['send.routes', 'tryOut']);
    await assertRefused(
      'Network',
      'send.routes',
      [{ ...routes[0], port: gateway.outsidePort }],
      /with a password/,
    );
    await assertRefused(
      'Network',
      'receive.listeners',
      insideListeners(portOccupant.port, { address: '0.0.0.0' }),
      /in your name/,
    );
    writeFileSync(settingsFile, originalSettings);
  });
});
