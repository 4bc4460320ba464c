/** `sealgate directories`, `test` and `remove`: directories of the company that the gateway reads by itself. */
import { endsRule } from '#domain/users/directories.ts';
import type {
  DirectoryRow,
  DirectoryTest,
  ServerFinding,
} from '#node/admin/features/users/directory-sync/directories-types.ts';
import { type Command, counted, namesLine, needed, printable, table, timeText } from './command.ts';
import { notAskedLines } from './directory-commands.ts';
import { haltLines } from './directory-sync-commands.ts';
import { knownSettings, nameOf } from './named-directory.ts';

export const directoriesList: Command = {
  usage: 'directories',
  does: 'directories of the company that the gateway reads, and how each of them is',
  async run({ admin, print }) {
    const rows = await admin.query<DirectoryRow[]>('directories.list');
    const cells = rows.map((row) => [
      row.settings.name,
      row.settings.servers.join(' '),
      `${row.settings.everyMinutes} min`,
      row.settings.seats === null ? '-' : String(row.seats),
      timeText(row.readAtMs),
      stateWords(row),
    ]);
    const lines = table(['name', 'servers', 'every', 'seats', 'read', 'state'], cells);
    print(rows, rows.length > 0 ? lines : ['none yet. See: sealgate directories add --help']);
    return rows.every(({ condition }) => condition.kind === 'well' && condition.unwritten === undefined);
  },
};

function stateWords({ settings, isStarted, condition }: DirectoryRow): string {
  if (!isStarted) return 'not read until you confirm its preview (sync --yes)';
  if (condition.kind === 'silent') return `silent since ${timeText(condition.since)}: ${condition.why}`;
  if (condition.kind === 'halted') {
    const advice = endsRule(condition.reasons) ? ['change the rule first'] : [];
    return `halted: ${[...haltLines(condition.reasons), ...advice].join('; ')}`;
  }
  const { unwritten, doubts } = condition;
  const state = unwritten === undefined ? 'well' : `read, but takes no certificates: ${unwritten}`;
  if (doubts === undefined) return state;
  return `${state}; ${counted(doubts, 'member', 'members')} in doubt: sealgate directories preview ${settings.name}`;
}

export const directoriesRemove: Command = {
  usage: 'directories remove NAME --reason TEXT',
  does: 'reads it no more; people, their seats and the lists stay',
  options: ['reason'],
  async run(context) {
    const name = nameOf(context);
    await context.admin.change('directories.remove', { name, reason: needed(context, 'reason') });
    context.print({ name }, ['removed']);
    return true;
  },
};

/** What to do about each. */
const FINDINGS: Readonly<Record<ServerFinding, string>> = {
  well: 'well',
  'no-such-name': 'there is no host of this name: check the spelling, and the DNS server of this machine',
  'not-allowed': 'its address is a private one: allow it in sealgate.yaml, fetch.allowPrivate',
  'no-connection': 'nobody answers there: check the port (ldaps 636, ldap 389) and the firewall',
  certificate:
    'its certificate is not trusted: give your own authority (--authority), and the name that stands in it',
  'sign-in': 'it does not let the user in: check --user and --password-file',
  base: 'there is nothing at this place: check --base',
  nobody: 'it answers, but nobody fits: check --base and --filter, and what the user may read',
  other: 'it refuses',
};

export const directoriesTest: Command = {
  usage: 'directories test NAME',
  does: 'tries each server, and says what is wrong; changes nothing',
  async run(context) {
    const settings = await knownSettings(context, nameOf(context));
    const test = await context.admin.change<DirectoryTest>('directories.test', { settings });
    const lines = test.servers.map(({ server, finding, detail }) =>
      printable(`${server}  ${FINDINGS[finding]}${detail === '' ? '' : ` (${detail})`}`),
    );
    const people = test.people.map(
      ({ address, isDisabled }) => `  ${address}${isDisabled ? ' (account disabled)' : ''}`,
    );
    context.print(test, [
      ...lines,
      ...(people.length > 0 ? ['Some of its people:', ...people.map(printable)] : []),
      ...(test.groups.length > 0 ? [printable(`Some of its groups: ${namesLine(test.groups)}`)] : []),
      ...notAskedLines(test.notAsked),
    ]);
    return test.servers.every(({ finding }) => finding === 'well');
  },
};
