/** `sealgate people show`: what rules see of a person, where it is from, and which rules ask for it. */
import type { PersonSource, PersonView } from '#node/admin/features/users/directory/user-view.ts';
import { type Command, namesLine, printable, timeText, UsageError } from './command.ts';

export const peopleShow: Command = {
  usage: 'people show ADDRESS',
  does: 'attributes and groups of a person as rules see them, where they are from, and which rules ask for them',
  async run({ admin, words, print }) {
    const [address] = words;
    if (!address) throw new UsageError('an address is needed');
    const person = await admin.query<PersonView>('directory.person', { address });
    print(person, linesOf(person).map(printable));
    return person.unknown === undefined;
  },
};

const ANSWERS = { always: 'yes', never: 'no', perhaps: 'not known' };

function linesOf({ attributes, groups, ways, sources, rules, unknown }: PersonView): string[] {
  const nested = ways.filter(({ through }) => through !== null);
  const isKnown = Object.keys(attributes).length + groups.length > 0;
  return [
    ...Object.entries(attributes).map(([name, values]) => `${name}: ${values.join(', ')}`),
    ...(groups.length > 0 ? [`groups: ${namesLine(groups)}`] : []),
    ...nested.map(({ name, through }) => `  ${name}: by way of ${through}`),
    ...(isKnown || unknown ? [] : ['in no imported list']),
    ...(unknown ? [`not all is known: the directory ${unknown.directory} has not said it`] : []),
    ...sources.map(sourceLine),
    ...rules.map(
      ({ rule, condition, answer }) => `rule ${rule}: ${askedWords(condition)}: ${ANSWERS[answer]}`,
    ),
  ];
}

function askedWords(condition: PersonView['rules'][number]['condition']): string {
  const either = (values: string | readonly string[]): string => [values].flat().join(' or ');
  if ('group' in condition) return `the ${condition.group.of} is in the group ${either(condition.group.is)}`;
  if (!('attribute' in condition)) return Object.keys(condition).join();
  const { of, name, matches } = condition.attribute;
  return `${name} of the ${of} is ${either(matches)}`;
}

function sourceLine({ kind, name, atMs, silence }: PersonSource): string {
  const when =
    atMs === null ? '' : kind === 'list' ? `, changed ${timeText(atMs)}` : `, asked ${timeText(atMs)}`;
  return `from the ${kind} ${name}${when}${silence === '' ? '' : `, silent now: ${silence}`}`;
}
