/**
 * Webmail administration, with a real ledger and real keys: servers, accounts, and the events that each change records.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { WebmailService } from '#node/admin/features/partners/webmail/webmail-service.ts';
import { webmailService } from '#node/admin/features/partners/webmail/webmail-service.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import { formatPairingToken } from '#node/partners/webmail/protocol/pairing-token.ts';
import { openAccount } from '#node/partners/webmail-accounts/new-password.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const mia = 'mia@client.example';
const UNFILTERED = { search: '', state: null, page: 0, pageRows: 25 };
const TOKEN = formatPairingToken({
  host: 'mail.example.org',
  port: 8446,
  fingerprint: 'ab'.repeat(32),
  secret: 'A'.repeat(43),
});

describe('webmail administration', () => {
  let gateway: RealParts;
  let webmail: WebmailService;
  before(async () => {
    gateway = await realParts();
    const traces = {
      search: async () => ({ rows: [], next: null, silent: [] }),
      summaries: async () => [],
      flow: async () => ({ stepMs: 0, rows: [], silent: [] }),
      get: async () => ({ mail: null, silent: [] }),
    };
    webmail = webmailService({ ...gateway.parts, traces });
    const { parts, asActor } = gateway;
    const message = { spoolId: 'gw.1.a', sender: 'anna@example.org', invitedUntil: null };
    await openAccount(
      parts,
      { address: mia, suffix: '' },
      parts.models.pdf.policy,
      message,
      asActor('anna', 'first mail'),
    );
    await awaitReadModels(parts);
  });
  after(() => gateway.stop());

  it('adds a server by its token, line-wrapped or not, and rejects anything else', async () => {
    const actor = gateway.asActor('netta', 'set up');
    for (const token of ['', 'SGW1.abc', TOKEN.slice(0, -9), 'https://mail.example.org/'])
      await assert.rejects(webmail.addServer({ name: 'dmz', token }, actor), { code: 'malformed' });
    await webmail.addServer({ name: 'dmz', token: `  ${TOKEN.slice(0, 40)}\n${TOKEN.slice(40)} ` }, actor);
    const [server, ...others] = await webmail.servers();
    assert.deepEqual(others, []);
    assert.equal(server?.name, 'dmz');
    assert.equal(server?.host, 'mail.example.org');
    assert.equal(server?.port, 8446);
    assert.equal(server?.health, null, 'no health check has run yet');
    await assert.rejects(webmail.addServer({ name: 'dmz', token: TOKEN }, gateway.asActor('netta')), {
      code: 'not-allowed',
    });
    await assert.rejects(webmail.removeServer({ name: 'other' }, gateway.asActor('netta')), {
      code: 'unknown',
    });
  });

  it("does not take an operator's server for a built-in one because of its name", async () => {
    const name = 'built-in-2019';
    await webmail.addServer({ name, token: TOKEN }, gateway.asActor('netta', 'set up'));
    assert.equal((await webmail.servers()).find((server) => server.name === name)?.isBuiltIn, false);
    await webmail.removeServer({ name, force: true }, gateway.asActor('netta', 'clean up'));
  });

  it('lists accounts by state and address', async () => {
    const listStates = async (request: object): Promise<string[]> =>
      (await webmail.accounts({ ...UNFILTERED, ...request })).rows.map(
        (row) => `${row.address} ${row.state}`,
      );
    assert.deepEqual(await listStates({}), [`${mia} told`]);
    assert.deepEqual(await listStates({ search: 'CLIENT' }), [`${mia} told`]);
    assert.deepEqual(await listStates({ search: 'nobody' }), []);
    assert.deepEqual(await listStates({ state: 'closed' }), []);
  });

  it('generates a new password at each reset, and logs the operator and the reason but never the password', async () => {
    const first = await webmail.resetPassword(
      { address: 'MIA@client.example' },
      gateway.asActor('ursula', 'called back'),
    );
    const second = await webmail.resetPassword({ address: mia }, gateway.asActor('ursula', 'lost again'));
    assert.notEqual(first.password, second.password);
    const history = await webmail.history({ address: mia });
    assert.deepEqual(
      history.map(({ kind, actor, reason }) => ({ kind, actor, reason })),
      [
        { kind: 'WebmailPasswordReset', actor: 'operator/ursula', reason: 'lost again' },
        { kind: 'WebmailPasswordReset', actor: 'operator/ursula', reason: 'called back' },
        { kind: 'WebmailAccountOpened', actor: 'operator/anna', reason: 'first mail' },
      ],
    );
    assert.ok(!JSON.stringify(history).includes(second.password));
  });

  it('closes and reopens an account', async () => {
    await webmail.close({ address: mia }, gateway.asActor('ursula', 'left'));
    await assert.rejects(webmail.resetPassword({ address: mia }, gateway.asActor('ursula')), {
      code: 'unknown',
    });
    await assert.rejects(webmail.close({ address: mia }, gateway.asActor('ursula')), { code: 'unknown' });
    assert.equal((await webmail.statistics()).byState.closed, 1);
    const { password } = await webmail.reopen({ address: mia }, gateway.asActor('ursula', 'is back'));
    assert.ok(password.length > 10);
    await assert.rejects(webmail.reopen({ address: mia }, gateway.asActor('ursula')), {
      code: 'already-known',
    });
    assert.equal((await webmail.statistics()).byState.told, 1);
  });

  it('refuses to recall an unknown message', async () => {
    await assert.rejects(webmail.recall({ spoolId: 'gw.1.x', recipient: mia }, gateway.asActor('netta')), {
      code: 'unknown',
    });
  });

  it('has no account for an address that never received a message', async () => {
    await assert.rejects(webmail.resetPassword({ address: 'x@y.example' }, gateway.asActor('ursula')), {
      code: 'unknown',
    });
    await assert.rejects(webmail.resetPassword({ address: 'no address' }, gateway.asActor('ursula')), {
      code: 'malformed',
    });
    assert.deepEqual(await webmail.history({ address: 'x@y.example' }), []);
  });
});
