/** Edits of `sealgate.yaml` are recorded once, when a process has loaded them. Process starts are simulated by their lock records. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, it } from 'node:test';
import { type ChangedEntry, settingsFileStream } from '#domain/admin/setup/settings-record.ts';
import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import type { AddressReplacer } from '#domain/users/erasure/mentions.ts';
import {
  type FileEditDeps,
  pollFileEdits,
  withOwnEdit,
} from '#node/admin/features/system/settings/file-edits.ts';
import type { RestartReport } from '#node/host/supervisor/supervisor-client.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { type RunningLedger, runningLedger } from '#test/support/node/storage/ledger/running-ledger.ts';

const FIRST = 'hostname: a.example\n';
const SECOND = 'hostname: b.example\n';
const FIRST_TO_SECOND = [{ name: 'hostname', before: 'a.example', after: 'b.example' }];
const SECOND_TO_FIRST = [{ name: 'hostname', before: 'b.example', after: 'a.example' }];

let ledger: RunningLedger;
let deps: FileEditDeps;
let file: string;
let signIn: { logFormat: number };
let lastRestart: RestartReport | null;
let startMs = 1000;

const edit = (text: string): void => writeFileSync(file, text);

function startProcess(name: string): void {
  const holder = { sinceMs: ++startMs, settingsVersion: loadSettings(file, undefined).fileVersion };
  writeFileSync(join(ledger.layout.processLocks, `${name}.json`), JSON.stringify(holder));
}

function reportRestart(outcome: Partial<RestartReport>): void {
  const defaults = { restarted: [], stopped: [], failed: [], undone: false, webFollows: false };
  lastRestart = { kind: 'done', atMs: Date.now(), ...defaults, ...outcome };
}

async function pollEdits(pseudonymize: AddressReplacer = () => null): Promise<ChangedEntry[][]> {
  await pollFileEdits(deps, { lastRestart: async () => lastRestart }, pseudonymize);
  const events = await deps.ledger.readStream(settingsFileStream(deps.settings.node));
  return events.map(({ payload }) => (parseCanonicalJson(payload) as { entries: ChangedEntry[] }).entries);
}

const changeThroughGateway = (before: string, after: string): Promise<void> =>
  withOwnEdit(deps, { before, after }, async () => {
    edit(after);
    startProcess('send');
    reportRestart({ webFollows: true });
  });

beforeEach(async () => {
  ledger = await runningLedger();
  const { layout } = ledger;
  mkdirSync(layout.processLocks, { recursive: true });
  file = join(layout.root, 'sealgate.yaml');
  edit(FIRST);
  signIn = { logFormat: 3 };
  lastRestart = null;
  deps = { settings: loadSettings(file, layout.root), layout, ledger: ledger.client(), models: { signIn } };
  startProcess('web');
  assert.deepEqual(await pollEdits(), []);
});
afterEach(() => ledger.dispose());

it('records an edit only when a process has loaded it, and only once', async () => {
  edit(SECOND);
  assert.deepEqual(await pollEdits(), []);
  startProcess('send');
  assert.deepEqual(await pollEdits(), [FIRST_TO_SECOND]);
  edit(`# A comment.\nhostname:   "b.example"\n`);
  startProcess('protect');
  assert.deepEqual(await pollEdits(), [FIRST_TO_SECOND]);
});

it('reports a version that was loaded, but replaced before it could be compared', async () => {
  edit(SECOND);
  startProcess('send');
  edit(FIRST);
  const [[entry] = []] = await pollEdits();
  assert.match(entry?.after ?? '', /Unknown/);
});

it('reports a loaded and then replaced version each time that it is loaded', async () => {
  for (const count of [1, 2]) {
    edit(SECOND);
    startProcess('send');
    edit(FIRST);
    assert.equal((await pollEdits()).length, count);
    startProcess('send');
    assert.equal((await pollEdits()).length, count);
  }
});

it('omits passwords and query tokens from recorded URLs, and keeps their host names', async () => {
  edit(`${FIRST}alarms: { pageUrl: "https://u:hunter hunter@a.example/" }
fetch: { proxy: { url: "http://proxy.example", dnsOverHttps: "https://b.example/q?token=hunter:x@y" } }
send:
  routes:
    - { domain: one.example, host: "smtp://u:hunter/hunter@c.example" }
    - { domain: two.example, host: "u:hunter@hunter@d.example" }
`);
  startProcess('send');
  const recorded = JSON.stringify(await pollEdits());
  assert.doesNotMatch(recorded, /hunter/);
  assert.deepEqual(recorded.match(/\b[a-d]\.example/g)?.sort(), [
    'a.example',
    'b.example',
    'c.example',
    'd.example',
  ]);
});

it("records neither the gateway's own change nor its rollback", async () => {
  await changeThroughGateway(FIRST, SECOND);
  startProcess('web');
  assert.deepEqual(await pollEdits(), []);
  edit(FIRST);
  startProcess('web');
  assert.deepEqual(await pollEdits(), []);
  reportRestart({ undone: true });
  assert.deepEqual(await pollEdits(), []);
  edit(SECOND);
  startProcess('send');
  assert.deepEqual(await pollEdits(), [FIRST_TO_SECOND]);
});

it("records an edit that undoes the gateway's own change, even before that has settled", async () => {
  await changeThroughGateway(FIRST, SECOND);
  lastRestart = null;
  edit(FIRST);
  startProcess('web');
  assert.deepEqual(await pollEdits(), [SECOND_TO_FIRST]);
});

it("records an edit that takes effect with the gateway's own change", async () => {
  edit(SECOND);
  await changeThroughGateway(SECOND, `${SECOND}timeZone: UTC\n`);
  reportRestart({});
  assert.deepEqual(await pollEdits(), [FIRST_TO_SECOND]);
});

it('delays recording an edit until the log format allows it, and stores no password or erased address meanwhile', async () => {
  signIn.logFormat = 2;
  edit(
    `${FIRST}receive: { postmaster: ann@example.org }\nalarms: { pageUrl: "https://u:hunter2@example.org/" }\n`,
  );
  startProcess('send');
  assert.deepEqual(await pollEdits((address) => (address === 'ann@example.org' ? 'erased' : null)), []);
  assert.doesNotMatch(readFileSync(ledger.layout.settingsFileRecord, 'utf8'), /ann@|hunter2/);
  signIn.logFormat = 3;
  edit(`${readFileSync(file, 'utf8')}timeZone: UTC\n`);
  startProcess('send');
  assert.deepEqual(await pollEdits(), [
    [
      { name: 'receive.postmaster', before: '', after: 'erased' },
      { name: 'alarms.pageUrl', before: '', after: 'https://***@example.org/' },
    ],
    [{ name: 'timeZone', before: '', after: 'UTC' }],
  ]);
});

it('names the changed item of a list that is too long for an event', async () => {
  const routes = (count: number): string =>
    `send:\n  routes:\n${Array.from({ length: count }, (_, n) => `    - { domain: ${'d'.repeat(60)}${n}.example, host: ${'h'.repeat(60)}.example }\n`).join('')}`;
  edit(routes(600));
  startProcess('send');
  await pollEdits();
  edit(routes(601));
  startProcess('send');
  const [entry] = (await pollEdits()).at(-1) ?? [];
  assert.deepEqual(entry?.after.match(/\d+\.example/g), ['600.example']);
});
