/** What follows from the answers of the initial setup. test/system/e2e/go-live.test.ts applies them to a real gateway. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { beforeEach, describe, it } from 'node:test';
import { type Answers, answersSchema, firstRunDecider } from '#domain/admin/setup/first-run.ts';
import { settingsDecider, settingsFileStream, settingsStream } from '#domain/admin/setup/settings-record.ts';
import { SHARED_SETTINGS_STREAM, sharedSettingsDecider } from '#domain/admin/setup/shared-settings.ts';
import { toYaml } from '#node/admin/features/system/settings/settings-entries.ts';
import { findEditedRoutes, settingsFromAnswers } from '#node/admin/features/system/setup/answer-settings.ts';
import { withDefaults } from '#node/admin/features/system/setup/default-answers.ts';
import { findForwardedPorts } from '#node/admin/features/system/setup/plan-ports.ts';
import { readRouteHistory, toRouteTargets } from '#node/admin/features/system/setup/route-history.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import { memoryLedger } from '#test/support/node/pki/keys/running-keys.ts';

const UNPRIVILEGED = { smtp: 2526, http: 8088, https: 8445 };
const DEMO = settingsSchema.parse({ tryOut: true });

const answeredEvent = (answers: object) =>
  ({ type: 'FirstRunAnswered', answers: answersSchema.parse(answers), at: 0 }) as const;

describe('stored answers', () => {
  it('need the newer schema only if an earlier release would not understand them', () => {
    assert.equal(firstRunDecider.minSchemaVersion?.(answeredEvent({ rules: { book: 'where-possible' } })), 1);
    assert.equal(firstRunDecider.minSchemaVersion?.(answeredEvent({ encryption: {} })), 2);
    assert.equal(firstRunDecider.minSchemaVersion?.(answeredEvent({ responsiblePersons: [] })), 3);
    assert.equal(
      firstRunDecider.minSchemaVersion?.(answeredEvent({ encryption: { weakEvidence: 'webmail' } })),
      3,
    );
    assert.equal(
      firstRunDecider.minSchemaVersion?.(answeredEvent({ encryption: { checkRecipients: 'off' } })),
      3,
    );
  });

  it('have either a template or choices, whichever came last', () => {
    const template = answeredEvent({ rules: { book: 'where-possible' } });
    const choices = answeredEvent({ encryption: {} });
    const answersAfter = (...events: (typeof template)[]): Answers =>
      events.reduce(firstRunDecider.evolve, firstRunDecider.initialState).answers;
    assert.deepEqual(answersAfter(template, choices), { ...choices.answers, rules: null });
    assert.deepEqual(answersAfter(choices, template), { ...template.answers, encryption: null });
  });
});

describe('a repeated setup', () => {
  const mailServer = { kind: 'other', host: 'mail.example', peers: ['192.0.2.1'] };
  const domains = ['edited.example', 'same.example', 'new.example'];
  const routes = [
    { domain: 'edited.example', host: 'other.example', tls: 'verified' },
    { domain: 'same.example', host: 'mail.example' },
    { domain: '*', host: 'smart.example' },
  ];
  const applied = toRouteTargets([{ domain: 'edited.example', host: 'mail.example' }]);

  function listHosts(laterAnswers: object): Record<string, string> {
    const events = [
      answeredEvent({ mailServer, nextHop: { kind: 'mx' } }),
      { ...answeredEvent(laterAnswers), at: 20 },
    ];
    const run = events.reduce(firstRunDecider.evolve, firstRunDecider.initialState);
    const { send } = settingsSchema.parse({ send: { routes } });
    const changes = settingsFromAnswers(run.answers, {
      text: JSON.stringify({ send: { routes } }),
      domains,
      editedRoutes: findEditedRoutes(send.routes, run, domains, [{ atMs: 10, routes: applied }]),
      staysInDemo: false,
      renamesCa: false,
      httpPort: 80,
      webmail: null,
    });
    const rows = changes.find(({ path }) => path.join('.') === 'send.routes')?.value as typeof routes;
    return Object.fromEntries(rows.map(({ domain, host }) => [domain, host]));
  }

  it('keeps the routes that were edited after the answers, and adds those of new domains', () =>
    assert.deepEqual(listHosts({ mailServer, nextHop: { kind: 'mx' } }), {
      'edited.example': 'other.example',
      'same.example': 'mail.example',
      'new.example': 'mail.example',
      '*': 'smart.example',
    }));

  it('replaces an edited route only if its answer has changed', () => {
    const hosts = listHosts({ mailServer: { ...mailServer, host: 'moved.example' } });
    assert.equal(hosts['edited.example'], 'moved.example');
    assert.equal(hosts['*'], 'smart.example');
  });
});

describe('routes that differ from the answers', () => {
  const GATEWAY = { node: 'gateway-1', site: '' };
  const OLD = [{ domain: 'acme.example', host: 'old.example' }];
  const ANSWERED = [
    { domain: 'acme.example', host: 'mail.example' },
    { domain: '*', host: 'smart.example' },
  ];
  const run = firstRunDecider.evolve(
    firstRunDecider.initialState,
    answeredEvent({
      mailServer: { kind: 'other', host: 'mail.example', peers: ['192.0.2.1'] },
      nextHop: { kind: 'relay', host: 'smart.example' },
    }),
  );
  const createMeta = (): CommandMeta => ({ requestId: randomUUID(), actor: 'cli', reason: '', atMs: 1 });
  let ledger: ReturnType<typeof memoryLedger>;
  beforeEach(() => {
    ledger = memoryLedger();
  });

  async function recordChange(before: object[], after: object[], toStream = settingsStream): Promise<void> {
    const entries = [{ name: 'send.routes', before: toYaml(before), after: toYaml(after) }];
    const command = { type: 'ChangeSettings', entries, at: 1 } as const;
    await execute(ledger, settingsDecider, toStream(GATEWAY.node), command, createMeta());
  }

  async function shareAnsweredRoutes(scope: string, revision: number): Promise<void> {
    const values = [{ scope, name: 'send.routes', value: toYaml(ANSWERED) }];
    const command = {
      type: 'ChangeSharedSettings',
      gateway: GATEWAY.node,
      revision,
      values,
      setAsDefault: false,
      at: 1,
    } as const;
    await execute(ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM, command, createMeta());
  }

  async function listKeptDomains(routes: object[]): Promise<string[]> {
    const history = await readRouteHistory(ledger, GATEWAY);
    return findEditedRoutes(toRouteTargets(routes), run, ['acme.example', 'later.example'], history);
  }

  it('are replaced if the answers were never applied, whatever else has changed', async () => {
    const routes = [...OLD, { domain: 'partner.example', host: 'mx.partner.example' }];
    await recordChange(OLD, routes);
    assert.deepEqual(await listKeptDomains(routes), []);
  });

  it('are kept after the answers were applied, unless that was rolled back', async () => {
    await recordChange(OLD, ANSWERED);
    assert.deepEqual(await listKeptDomains(OLD), ['acme.example', '*']);
    const command = { type: 'RollBackSettings', problem: 'port in use', at: 2 } as const;
    await execute(ledger, settingsDecider, settingsStream(GATEWAY.node), command, createMeta());
    assert.deepEqual(await listKeptDomains(OLD), []);
  });

  it('are kept if the answers only confirmed what the file said before it was edited', async () => {
    await recordChange(ANSWERED, OLD, settingsFileStream);
    assert.deepEqual(await listKeptDomains(OLD), ['acme.example', '*']);
  });

  it('are kept for a domain that got its own route later', async () => {
    await recordChange(OLD, ANSWERED);
    const added = { domain: 'later.example', host: 'other.example' };
    assert.deepEqual(await listKeptDomains([added, ...ANSWERED]), ['later.example']);
  });

  it('are compared only with the shared routes that apply to this gateway', async () => {
    await shareAnsweredRoutes('gateway:gateway-2', 0);
    assert.deepEqual(await listKeptDomains(OLD), []);
    await shareAnsweredRoutes('cluster', 1);
    assert.deepEqual(await listKeptDomains(OLD), ['acme.example', '*']);
  });
});

describe('defaults', () => {
  it('add nothing to the answers of an earlier release', () => {
    const answers = { hostname: 'gw.acme.example', listen: null };
    assert.deepEqual(withDefaults(answers, DEMO, UNPRIVILEGED), answers);
  });

  it("open the ports when demo mode ends, but keep a production gateway's listeners", () => {
    const answers = { inbound: { kind: 'internet' } } as const;
    const listen = { address: '0.0.0.0', insidePort: 2525, outsidePort: 2526 };
    assert.deepEqual(withDefaults(answers, DEMO, UNPRIVILEGED).listen, listen);
    assert.equal(withDefaults(answers, settingsSchema.parse({}), UNPRIVILEGED).listen, undefined);
  });
});

describe('a gateway that may not open ports below 1024', () => {
  const settings = settingsSchema.parse({
    webmail: { builtIn: true },
    web: { crl: { port: 8088 } },
    ca: { crlUrl: 'http://gw.acme.example/crl/internal.crl' },
  });
  const listForwardings = (answers: object, url: string): string[] =>
    findForwardedPorts(settings, answersSchema.parse(answers), url, UNPRIVILEGED).map(
      ({ name, detail }) => `${name} > ${detail}`,
    );

  it('names each port to forward, once', () => {
    const answers = { inbound: { kind: 'internet' }, webmail: { kind: 'acme', agreesToTerms: true } };
    assert.deepEqual(listForwardings(answers, 'https://gw.acme.example/'), [
      '25 > 2526',
      '443 > 8445',
      '80 > 8088',
    ]);
    assert.deepEqual(listForwardings(answers, 'https://gw.acme.example:8445/'), ['25 > 2526', '80 > 8088']);
  });

  it('names the URLs that a reverse proxy must pass on', () => {
    assert.deepEqual(listForwardings({ webmail: { kind: 'proxy' } }, 'https://gw.acme.example/'), [
      'https://gw.acme.example/ > 8445',
      'http://gw.acme.example/crl/internal.crl > 8088',
    ]);
  });
});
