/**
 * The admin UI, the CLI and the API have the same capabilities: the UI and a command call each procedure, and each
 * command calls one. The test searches the sources, so procedure names must be written out in full.
 */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { LOG_SETTINGS } from '#domain/admin/settings/log-settings.ts';
import { SETTING_SECTIONS } from '#node/admin/apply/setting-sections.ts';
import { loadAllCommands } from '#node/admin/cli/topics.ts';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';

/** Names, by the reason for the exception. */
type Exceptions = Readonly<Record<string, string>>;

const WITHOUT_COMMAND: Exceptions = {
  'the command line has no session': 'session.*',
  'it only counts what other commands list': 'status.counters',
  'it serves the columns and the selection of a table': 'mails.summaries queue.actOnQueued',
  'the editor of the page turns its fields into YAML': 'policy.sourceOf',
  'the command finds the same answer by itself, also without a running page':
    'queue.explainRoute audit.difference logExport.signingKeys',
  'the page compares it with the address in the browser': 'alarms.pageUrl',
  'it decides which page shows an address': 'people.locate',
  'a command calls a procedure that does this and more':
    'people.get people.enrollList certificates.of queue.held queue.release queue.drop queue.actOnDomain cluster.remove directory.about mailbox.sendSample',
};

const WITHOUT_PAGE: Exceptions = {
  'the page acts on a selection, and searches the rejections of all gateways':
    'queue.retry queue.giveBack queue.stop queue.remove door.refused',
  'it reads and writes whole folders of files': 'ediscovery.*',
  'the page calls a procedure that does this and more':
    'people.list people.enrollList queue.list queue.held queue.release queue.drop queue.actOnDomain cluster.remove directory.about mailbox.sendSample',
};

const WITHOUT_PROCEDURE: Exceptions = {
  'it reads files of this machine, and works while the gateway is stopped':
    'config check, routes list, api describe, audit verify, audit verify-delivery, audit verify-erasure, restore',
  'it applies a file that was edited on this machine, which may be the repair of the admin UI':
    'config reload',
  'it reads the log itself, so that an auditor need not trust the page': 'audit key, audit state, audit diff',
  'it writes what the log has into files of this machine, for a web server': 'certs crl',
  'it prints what is part of the program': 'policy template',
  'it is about the security module of this machine, which the page may need to start':
    'hsm setup, hsm status, hsm check, hsm unlock, hsm wrapping-key, hsm trust, hsm distrust, hsm build',
  'it makes a secret that the gateway must never have': 'backup create-key',
  'it runs on a machine that has no page, or none yet':
    'cluster stop-etcd, witness join, witness start, webmail token, webmail-only enable, webmail-only status',
};

const readSources = (pattern: string): string =>
  globSync(pattern)
    .map((file) => readFileSync(file, 'utf8'))
    .join('\n');
const findNames = (text: string, pattern: RegExp): Set<string> =>
  new Set([...text.matchAll(pattern)].map(([, name = '']) => name));
const procedures = ADMIN_PROCEDURES.map(({ name }) => name);
const commandText = readSources('node/admin/{cli,apply}/**/*.ts');

/** The missing names must equal the exceptions exactly, so that obsolete exceptions are removed. */
function assertOnly(lacking: readonly string[], exceptions: Exceptions): void {
  const named = Object.values(exceptions)
    .flatMap((names) => names.split(/,|(?<=\.\S+)\s/).map((name) => name.trim()))
    .filter(Boolean);
  const covers = (exception: string, name: string): boolean =>
    exception === name || exception === name.replace(/\..*/, '.*');
  const unexplained = lacking.filter((name) => !named.some((exception) => covers(exception, name)));
  const needless = named.filter((exception) => !lacking.some((name) => covers(exception, name)));
  assert.deepEqual({ unexplained, needless }, { unexplained: [], needless: [] });
}

/** The text of each top-level declaration, by name. Declarations with the same name are concatenated. */
const declarations = new Map<string, string>();
for (const text of commandText.split(/^(?=(?:export )?(?:async )?(?:function|const) )/m)) {
  const name = /^(?:export )?(?:async )?(?:function|const) (\w+)/.exec(text)?.[1] ?? '';
  declarations.set(name, (declarations.get(name) ?? '') + text);
}

const COMMANDS = [...(await loadAllCommands())].filter(([, { run }]) => run);

function callsGateway(code: string, seen = new Set<string>()): boolean {
  if (/\.(?:query|mutate)[()]|\bquery\(api\)|\bapplyToOne\(|\bplanFile\(|\bexportState\(/.test(code))
    return true;
  const called = [...findNames(code, /(?<![.\w])(\w+)\s*\(/g)].filter((name) => !seen.has(name));
  for (const name of called) seen.add(name);
  return called.some((name) => callsGateway(declarations.get(name) ?? '', seen));
}

describe('procedures, the admin UI and commands', () => {
  it('each procedure is called by a command', () => {
    const called = findNames(commandText.replace(/\s+\./g, '.'), /(?:\bapi\.|(?<!put<)')(\w+\.\w+)/g);
    // `sealgate apply` calls the procedures that its sections' settings declare.
    for (const { name, admin } of LOG_SETTINGS)
      if (SETTING_SECTIONS.some((section) => section.name === name))
        for (const declared of [admin.read, admin.change]) if (declared) called.add(declared.name);
    assertOnly(
      procedures.filter((name) => !called.has(name)),
      WITHOUT_COMMAND,
    );
  });

  it('each procedure is called by the admin UI', () => {
    const page = readSources('admin-ui/src/**/*.{ts,tsx}').replace(/\s+\./g, '.');
    // Invalidating a query, or building a key from it, does not call it.
    const called = findNames(page, /(?<!typeof )\b(?:api|trpc(?=\.\w+\.\w+\.queryOptions))\.(\w+\.\w+)/g);
    assertOnly(
      procedures.filter((name) => !called.has(name)),
      WITHOUT_PAGE,
    );
  });

  it('each command calls a procedure', () => {
    const lacking = COMMANDS.filter(([, { run }]) => !callsGateway(String(run)));
    assertOnly(
      lacking.map(([words]) => words),
      WITHOUT_PROCEDURE,
    );
  });

  it('no command has the name of a process, except those that node/main.ts distinguishes', () => {
    const firstWords = COMMANDS.map(([words]) => words.split(' ')[0]);
    assert.deepEqual(PROCESS_NAMES.filter((name) => firstWords.includes(name)).sort(), [
      'hsm',
      'keys',
      'webmail',
    ]);
  });
});
