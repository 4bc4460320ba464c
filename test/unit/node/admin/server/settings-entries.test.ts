/** The `sealgate.yaml` entries in the admin UI, and the answers given at first run. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { listSettingsEntries } from '#node/admin/features/system/settings/settings-entries.ts';
import { settingsFromAnswers } from '#node/admin/features/system/setup/answer-settings.ts';
import { createFinding, type Finding } from '#node/admin/features/system/setup/findings.ts';
import {
  ENTRY_NAMES,
  getManagingRole,
  isExemptFromApproval,
  isShareable,
} from '#node/platform/config/declared-settings.ts';
import { adminTexts } from '#test/support/admin-texts.ts';

const texts = adminTexts('en');

describe('the entries that operators may change', () => {
  it('exclude every file and program, and demo mode', () => {
    const paths = ENTRY_NAMES.filter((name) => /(?:File|Folder|tlsCertificate|tlsKey|binary)$/.test(name));
    assert.ok(paths.length > 10);
    for (const name of [
      ...paths,
      'data',
      'render',
      'hsm',
      'extensions',
      'send.credentials',
      'cluster.external',
      'tryOut',
    ]) {
      assert.ok(ENTRY_NAMES.includes(name), name);
      assert.equal(getManagingRole(name), null, name);
      assert.equal(isShareable(name), false, name);
      assert.equal(isExemptFromApproval(name), false, name);
    }
  });

  it('have a label, like all other entries', () => {
    assert.deepEqual(
      Object.keys(texts.settings.label).sort(),
      ENTRY_NAMES.map((name) => name.replaceAll('.', '_')).sort(),
    );
  });

  it('give sizes and durations to forms as numbers', () => {
    const entries = listSettingsEntries('send: {lifetimeMs: 2d, retryAfterMs: [1m, 5000]}');
    const getJson = (name: string) => entries.find((entry) => entry.name === name)?.json;
    assert.equal(getJson('send.lifetimeMs'), '172800000');
    assert.equal(getJson('send.retryAfterMs'), '[60000,5000]');
  });

  it('do not reveal a password embedded in a URL', () => {
    const text = 'send: {routes: [{domain: "*", host: "smtp://jo:hunter2@relay.example"}]}';
    const json = JSON.stringify(listSettingsEntries(text));
    assert.match(json, /relay\.example/);
    assert.doesNotMatch(json, /hunter2/);
  });
});

describe('the first-run answers', () => {
  const situation = {
    domains: ['acme.example'],
    editedRoutes: [],
    staysInDemo: false,
    renamesCa: false,
    httpPort: 80,
    webmail: null,
  };
  const valueAfter = (answers: Parameters<typeof settingsFromAnswers>[0], text: string, name: string) =>
    settingsFromAnswers(answers, { ...situation, text }).find(({ path }) => path.join('.') === name)?.value;

  it('bind the inside listener to loopback unless the addresses of a mail server are given', () => {
    const listen = { address: '0.0.0.0', insidePort: 2525, outsidePort: 25 };
    const listeners = valueAfter({ listen, mailServer: { kind: 'google' } }, '', 'receive.listeners');
    const addresses = (listeners as { address: string }[]).map(({ address }) => address);
    assert.deepEqual(addresses, ['127.0.0.1', '0.0.0.0']);
  });

  it('put the local domains before the default route, and keep the other routes', () => {
    const text = 'send: {routes: [{domain: b.example, host: b.example}, {domain: "*", host: r.example}]}';
    const mailServer = { kind: 'other', host: 'm.example', port: 25, tls: 'none' } as const;
    const routes = valueAfter({ mailServer: { ...mailServer, peers: ['192.0.2.1'] } }, text, 'send.routes');
    const domains = (routes as { domain: string }[]).map(({ domain }) => domain);
    assert.deepEqual(domains, ['acme.example', 'b.example', '*']);
  });

  it('are validated with the same messages in the admin UI and the CLI', () => {
    for (const [code, text] of Object.entries(texts.setup.finding))
      assert.equal(createFinding(code as Finding['code'], '{{name}}', '{{detail}}').text, text);
  });
});
