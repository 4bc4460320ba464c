/**
 * The admin UI, the CLI and the API have the same capabilities: the UI and a command call each procedure, and each
 * command calls one. The test reads syntax trees, so procedure names must be written out in full.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import ts from 'typescript';
import { LOG_SETTINGS } from '#domain/admin/settings/log-settings.ts';
import { SETTING_SECTIONS } from '#node/admin/apply/setting-sections.ts';
import { loadAllCommands } from '#node/admin/cli/topics.ts';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';
import { findNodes, findProcedureCalls, parseFiles, parseFunction } from './syntax-trees.ts';

/** Names, by the reason for the exception. */
type Exceptions = Readonly<Record<string, string>>;

const WITHOUT_COMMAND: Exceptions = {
  'the command line has no session': 'session.*',
  'it only summarises, for the menu, what other commands list': 'status.counters status.features',
  'it serves the columns and the selection of a table': 'mails.summaries queue.actOnQueued',
  'it fills a select with what `audit list` shows as publications': 'auditReports.ruleSets',
  'only the rule editor needs its fields converted to YAML': 'policy.sourceOf',
  'the command computes the same result locally, even while the admin server is down':
    'queue.explainRoute audit.difference logExport.signingKeys',
  'the admin UI compares it with the address in the browser': 'alarms.pageUrl',
  'it only tells the admin UI which page to open for an address': 'people.locate',
  'a command calls a procedure that does this and more':
    'people.get people.enrollList certificates.of queue.held queue.release queue.drop queue.actOnDomain cluster.remove directory.about mailbox.sendSample',
};

const WITHOUT_ADMIN_UI: Exceptions = {
  'the admin UI acts on a selection, and searches the rejections of all gateways':
    'queue.retry queue.giveBack queue.stop queue.remove door.refused',
  'it reads and writes whole folders of files': 'ediscovery.*',
  'the admin UI calls a procedure that does this and more':
    'people.list people.enrollList queue.list queue.held queue.release queue.drop queue.actOnDomain cluster.remove directory.about mailbox.sendSample',
};

const WITHOUT_PROCEDURE: Exceptions = {
  'it reads files of this machine, and works while the gateway is stopped':
    'config check, config describe, routes list, api describe, audit verify, audit verify-delivery, audit verify-erasure, audit verify-report, restore',
  'it applies a file that was edited on this machine, which must work while the admin UI is broken':
    'config reload',
  'it reads the event log itself, so that an auditor need not trust the admin UI':
    'audit key, audit state, audit diff',
  'it writes the CRLs to local files for a web server': 'certs crl',
  'it manages the local HSM, without which the admin UI may not start':
    'hsm setup, hsm status, hsm check, hsm unlock, hsm wrapping-key, hsm trust, hsm distrust, hsm build',
  'it makes a secret that the gateway must never have': 'backup create-key',
  'it runs on a machine without a running admin UI':
    'cluster stop-etcd, witness join, witness start, webmail token, webmail-only enable, webmail-only status',
};

const procedures = ADMIN_PROCEDURES.map(({ name }) => name);
const commandFiles = parseFiles('node/admin/{cli,apply}/**/*.ts');

/** The missing names must equal the exceptions exactly, so that obsolete exceptions are removed. */
function assertOnlyExceptions(missing: readonly string[], exceptions: Exceptions): void {
  const named = Object.values(exceptions)
    .flatMap((names) => names.split(/,|(?<=\.\S+)\s/).map((name) => name.trim()))
    .filter(Boolean);
  const covers = (exception: string, name: string): boolean =>
    exception === name || exception === name.replace(/\..*/, '.*');
  const unexplained = missing.filter((name) => !named.some((exception) => covers(exception, name)));
  const obsolete = named.filter((exception) => !missing.some((name) => covers(exception, name)));
  assert.deepEqual({ unexplained, obsolete }, { unexplained: [], obsolete: [] });
}

/** The top-level functions and constants of the command line. Several files may declare the same name. */
const declarationsByName = Map.groupBy(
  commandFiles
    .flatMap((file) => file.statements)
    .flatMap((statement): readonly (ts.FunctionDeclaration | ts.VariableDeclaration)[] => {
      if (ts.isVariableStatement(statement)) return statement.declarationList.declarations;
      return ts.isFunctionDeclaration(statement) ? [statement] : [];
    }),
  ({ name }) => name?.getText(),
);

const COMMANDS = [...(await loadAllCommands())].flatMap(([name, { run }]) => (run ? { name, run } : []));

/** These reach the API through callbacks, which `callsProcedure` cannot follow. */
const INDIRECT_CALLERS = ['query', 'applyToOne', 'planFile', 'exportState'];

/** Whether this code sends a query or a mutation, itself or through the functions that it calls. */
function callsProcedure(code: ts.Node, visited = new Set<string>()): boolean {
  const members = findNodes(code, ts.isPropertyAccessExpression).map(({ name }) => name.text);
  if (members.includes('query') || members.includes('mutate')) return true;
  const callees = findNodes(code, ts.isCallExpression)
    .flatMap(({ expression }) => (ts.isIdentifier(expression) ? expression.text : []))
    .filter((name) => !visited.has(name));
  if (callees.some((name) => INDIRECT_CALLERS.includes(name))) return true;
  for (const name of callees) visited.add(name);
  return callees
    .flatMap((name) => declarationsByName.get(name) ?? [])
    .some((declaration) => callsProcedure(declaration, visited));
}

/** A command can also pass a procedure's name as a string. A string in a type calls nothing. */
const findStringValues = (file: ts.SourceFile): string[] =>
  findNodes(file, ts.isStringLiteral).flatMap(({ parent, text }) =>
    ts.isLiteralTypeNode(parent) ? [] : text,
  );

describe('procedures, the admin UI and commands', () => {
  it('each procedure is called by a command', () => {
    const called = new Set([
      ...commandFiles.flatMap(findProcedureCalls),
      ...commandFiles.flatMap(findStringValues),
    ]);
    // `sealgate apply` calls the procedures that its sections' settings declare.
    for (const { name, admin } of LOG_SETTINGS)
      if (SETTING_SECTIONS.some((section) => section.name === name))
        for (const declared of [admin.read, admin.change]) if (declared) called.add(declared.name);
    assertOnlyExceptions(
      procedures.filter((name) => !called.has(name)),
      WITHOUT_COMMAND,
    );
  });

  it('each procedure is called by the admin UI', () => {
    const called = new Set(parseFiles('admin-ui/src/**/*.{ts,tsx}').flatMap(findProcedureCalls));
    assertOnlyExceptions(
      procedures.filter((name) => !called.has(name)),
      WITHOUT_ADMIN_UI,
    );
  });

  it('each command calls a procedure', () => {
    const missing = COMMANDS.filter(({ run }) => !callsProcedure(parseFunction(run)));
    assertOnlyExceptions(
      missing.map(({ name }) => name),
      WITHOUT_PROCEDURE,
    );
  });

  it('no command has the name of a process, except those that node/main.ts distinguishes', () => {
    const firstWords = COMMANDS.map(({ name }) => name.split(' ')[0]);
    assert.deepEqual(PROCESS_NAMES.filter((name) => firstWords.includes(name)).sort(), [
      'hsm',
      'keys',
      'webmail',
    ]);
  });
});
