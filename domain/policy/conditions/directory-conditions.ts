/**
 * Conditions on the directory attributes and groups of the sender and the recipient. The fields of a definition are described
 * in condition-kind.ts.
 */
import { z } from 'zod';
import { attributeName } from '#domain/users/attribute-names.ts';
import { type MailFacts, type RecipientFacts, UNLISTED, type UserFacts } from '../facts.ts';
import { reason } from '../reasons.ts';
import { type ConditionDefinition, textSchema } from './condition-kind.ts';
import { compileOperand, type NamedLists, operandProblems } from './named-lists.ts';

const PARTIES = ['sender', 'recipient'] as const;
export type Party = (typeof PARTIES)[number];

interface AttributeOperand {
  of: Party;
  name: string;
  matches: string | string[];
}

interface GroupOperand {
  of: Party;
  is: string | string[];
}

const patterns = z.union([textSchema, z.array(textSchema).min(1)]);

export const getUserFacts = (party: Party, mail: MailFacts, recipient: RecipientFacts): UserFacts =>
  (party === 'sender' ? (recipient.senderPerson ?? mail.senderPerson) : recipient.person) ?? UNLISTED;

/** The values of an attribute, looked up case-insensitively under any of its aliases. */
function attributeValues(attributes: UserFacts['attributes'], operand: string): readonly string[] {
  const canonicalName = attributeName(operand).toLowerCase();
  return Object.entries(attributes).flatMap(([name, values]) =>
    attributeName(name).toLowerCase() === canonicalName ? values : [],
  );
}

/** Adds a note if the directory data is incomplete. */
function formatValues(values: readonly string[], { unknown }: UserFacts): string {
  const notes = unknown ? [`incomplete: no response from the directory ${unknown.directory}`] : [];
  return [...(values.length > 0 ? [values.join(', ')] : []), ...notes].join('; ');
}

/** The patterns that match none of the values. */
const unmatchedPatterns = (
  operand: string | readonly string[],
  values: readonly string[],
  lists: NamedLists,
): string[] => [operand].flat().filter((pattern) => !values.some(compileOperand(pattern, 'text', lists)));

const attribute: ConditionDefinition<AttributeOperand> = {
  since: 2,
  schema: z.strictObject({ of: z.enum(PARTIES), name: textSchema, matches: patterns }),
  test: ({ of, name, matches }, { lists }) => {
    const test = compileOperand(matches, 'text', lists);
    return (mail, recipient) =>
      attributeValues(getUserFacts(of, mail, recipient).attributes, name).some(test);
  },
  describeValue(mail, recipient, { of, name }) {
    const user = getUserFacts(of, mail, recipient);
    return formatValues(attributeValues(user.attributes, name), user);
  },
  problems: ({ matches }, { lists }) => operandProblems(matches, 'text', lists),
  warnings: ({ name, matches }, { lists }, directory) => {
    if (directory === null) return [];
    const values = attributeValues(directory.attributes, name);
    if (values.length === 0) return [reason('problem.noAttribute', { name })];
    return unmatchedPatterns(matches, values, lists).map((pattern) =>
      reason('problem.noValue', { name: attributeName(name), pattern }),
    );
  },
  field: { type: 'attribute' },
  begin: { of: 'sender', name: 'department', matches: '*' },
};

const group: ConditionDefinition<GroupOperand> = {
  since: 2,
  schema: z.strictObject({ of: z.enum(PARTIES), is: patterns }),
  test: ({ of, is }, { lists }) => {
    const test = compileOperand(is, 'text', lists);
    return (mail, recipient) => getUserFacts(of, mail, recipient).groups.some(test);
  },
  describeValue(mail, recipient, { of }) {
    const user = getUserFacts(of, mail, recipient);
    return formatValues(user.groups, user);
  },
  problems: ({ is }, { lists }) => operandProblems(is, 'text', lists),
  warnings: ({ is }, { lists }, directory) =>
    directory === null
      ? []
      : unmatchedPatterns(is, directory.groups, lists).map((pattern) =>
          reason('problem.noGroup', { pattern }),
        ),
  field: { type: 'group' },
  begin: { of: 'sender', is: '*' },
};

export const DIRECTORY_CONDITIONS = { attribute, group } as const;
