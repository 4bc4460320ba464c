/** What follows from the answers of the initial setup. test/system/e2e/go-live.test.ts applies them to a real gateway. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Answers, answersSchema, firstRunDecider } from '#domain/admin/setup/first-run.ts';
import { findEditedRoutes, settingsFromAnswers } from '#node/admin/features/system/setup/answer-settings.ts';
import { withDefaults } from '#node/admin/features/system/setup/default-answers.ts';
import { findForwardedPorts } from '#node/admin/features/system/setup/plan-ports.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';

const UNPRIVILEGED = { smtp: 2526, http: 8088, https: 8445 };
const DEMO = settingsSchema.parse({ tryOut: true });

const answered = (answers: object) =>
  ({ type: 'FirstRunAnswered', answers: answersSchema.parse(answers), at: 0 }) as const;

describe('stored answers', () => {
  it('need the newer schema only if an earlier release would not understand them', () => {
    assert.equal(firstRunDecider.minSchemaVersion?.(answered({ rules: { book: 'where-possible' } })), 1);
    assert.equal(firstRunDecider.minSchemaVersion?.(answered({ encryption: {} })), 2);
  });

  it('have either a template or choices, whichever came last', () => {
    const template = answered({ rules: { book: 'where-possible' } });
    const choices = answered({ encryption: {} });
    const after = (...events: (typeof template)[]): Answers =>
      events.reduce(firstRunDecider.evolve, firstRunDecider.initialState).answers;
    assert.deepEqual(after(template, choices), { ...choices.answers, rules: null });
    assert.deepEqual(after(choices, template), { ...template.answers, encryption: null });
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
  const SETTINGS_CHANGED_AT = 10;

  function listHosts(laterAnswers: object): Record<string, string> {
    const events = [answered({ mailServer, nextHop: { kind: 'mx' } }), { ...answered(laterAnswers), at: 20 }];
    const run = events.reduce(firstRunDecider.evolve, firstRunDecider.initialState);
    const { send } = settingsSchema.parse({ send: { routes } });
    const changes = settingsFromAnswers(run.answers, {
      text: JSON.stringify({ send: { routes } }),
      domains,
      editedRoutes: findEditedRoutes(send.routes, run, domains, SETTINGS_CHANGED_AT),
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

  it('replaces them only for an answer that has changed', () => {
    const hosts = listHosts({ mailServer: { ...mailServer, host: 'moved.example' } });
    assert.deepEqual([hosts['edited.example'], hosts['*']], ['moved.example', 'smart.example']);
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
  const tasks = (answers: object, url: string): string[] =>
    findForwardedPorts(settings, answersSchema.parse(answers), url, UNPRIVILEGED).map(
      ({ name, detail }) => `${name} > ${detail}`,
    );

  it('names each port to forward, once', () => {
    const answers = { inbound: { kind: 'internet' }, webmail: { kind: 'acme', agreesToTerms: true } };
    assert.deepEqual(tasks(answers, 'https://gw.acme.example/'), ['25 > 2526', '443 > 8445', '80 > 8088']);
    assert.deepEqual(tasks(answers, 'https://gw.acme.example:8445/'), ['25 > 2526', '80 > 8088']);
  });

  it('names the URLs that a reverse proxy must pass on', () => {
    assert.deepEqual(tasks({ webmail: { kind: 'proxy' } }, 'https://gw.acme.example/'), [
      'https://gw.acme.example/ > 8445',
      'http://gw.acme.example/crl/internal.crl > 8088',
    ]);
  });
});
