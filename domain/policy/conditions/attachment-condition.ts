/** The condition on attachments: their number, names and types. */
import { z } from 'zod';
import { isRegExp, regExpProblems } from '#domain/formats/patterns/regexp-pattern.ts';
import type { DetectedFile, MailFacts, RecipientFacts } from '../facts.ts';
import { type ConditionDefinition, type PartialMatch, textSchema } from './condition-kind.ts';
import { compileOperand, isList, type NamedLists, operandProblems, quoteWarnings } from './named-lists.ts';
import type { Definitions } from './rule-set-definitions.ts';

/** The rule set schema version that added `detectedType`. */
const DETECTED_TYPE_SCHEMA = 7;

/** All specified properties must match. */
interface AttachmentOperand {
  any?: boolean | undefined;
  name?: string | undefined;
  type?: string | undefined;
  /** The media type by content, whatever the name and the declared type say. */
  detectedType?: string | string[] | undefined;
  countOver?: number | undefined;
}

/** A pattern is matched against the whole file name, which never contains a slash. */
function nameWarnings(name: string): string[] {
  if (isRegExp(name)) return [];
  if (name.includes('/'))
    return [
      `'${name}' cannot match a file name: a regular expression must begin and end with a slash, as in '/salary/'`,
    ];
  return /^\.\w+$/.test(name) ? [`'${name}' is not a complete file name: use '*${name}'`] : [];
}

/** A pattern for a media type needs a slash, or a wildcard that can stand for one. */
function typeWarnings(pattern: string, lists: NamedLists): string[] {
  if (pattern === '' || isRegExp(pattern) || isList(pattern, lists)) return [];
  if (/^[^/]+\/|^[^/]*\*/.test(pattern)) return [];
  return [`'${pattern}' cannot match a media type such as 'application/pdf' or 'image/*'`];
}

/** Whether some attachment cannot be fully inspected, so that the result of an attachment condition may be uncertain. */
export const hasUnknownFiles = (mail: MailFacts, recipient: RecipientFacts): boolean =>
  mail.attachments.some(({ isOpaque, type }) => isOpaque || type === '') ||
  [mail, recipient].some(({ detectedFiles }) =>
    detectedFiles?.some(({ detectedType }) => detectedType === ''),
  );

/** The message may be decrypted for the recipient, and the files in the result have not been examined yet. */
export const awaitsDecryptedFiles = (mail: MailFacts, recipient: RecipientFacts): boolean =>
  mail.isEncrypted && recipient.isOurs && !recipient.detectedFiles;

/** The three-valued form of the condition: `perhaps` if the result depends on content that cannot be inspected. */
export function compileAttachmentMatch(
  operand: AttachmentOperand,
  definitions: Definitions,
): (mail: MailFacts, recipient: RecipientFacts) => PartialMatch {
  if (operand.detectedType !== undefined)
    return compileDetectedMatch(operand, operand.detectedType, definitions);
  const compile = (part: AttachmentOperand): ((attachments: MailFacts['attachments']) => boolean) =>
    compileFilesTest(part, definitions);
  const matchesAll = compile(operand);
  const matchesCount = compile({ any: operand.any, countOver: operand.countOver });
  const matchesNameAndType = compile({ name: operand.name, type: operand.type });
  const matchesName = compile({ any: true, name: operand.name });
  return ({ attachments }) => {
    const visible = attachments.filter(({ isOpaque }) => !isOpaque);
    if (visible.length < attachments.length) {
      if (operand.any === false) return visible.length > 0 ? 'never' : 'perhaps';
      return matchesCount(visible) && matchesNameAndType(attachments) ? 'always' : 'perhaps';
    }
    if (matchesAll(attachments)) return 'always';
    return matchesCount(attachments) && matchesName(attachments.filter(({ type }) => type === ''))
      ? 'perhaps'
      : 'never';
  };
}

function compileDetectedMatch(
  { any, countOver, name, type }: AttachmentOperand,
  detectedType: string | string[],
  definitions: Definitions,
): (mail: MailFacts, recipient: RecipientFacts) => PartialMatch {
  if (any === false) return () => 'never';
  const matchesCount = compileAttachmentMatch({ countOver }, definitions);
  const matchesDeclared = compileFilesTest({ name, type }, definitions);
  const matchesDetected = compileOperand(detectedType, 'text', definitions.lists);
  const matchesFile = (file: DetectedFile): boolean =>
    file.detectedType !== '' && matchesDetected(file.detectedType) && matchesDeclared([file]);
  return (mail, recipient) => {
    const received =
      mail.detectedFiles ??
      mail.attachments.map((file) => ({ ...file, detectedType: file.isOpaque ? '' : file.type }));
    const files = [...received, ...(recipient.detectedFiles ?? [])];
    const countMatch = countOver === undefined ? 'always' : matchesCount(mail, recipient);
    if (files.some(matchesFile)) return countMatch;
    const isUndecided =
      awaitsDecryptedFiles(mail, recipient) || files.some((file) => file.detectedType === '');
    return countMatch !== 'never' && isUndecided ? 'perhaps' : 'never';
  };
}

function compileFilesTest(
  operand: AttachmentOperand,
  { lists }: Definitions,
): (attachments: MailFacts['attachments']) => boolean {
  const matchesName = operand.name === undefined ? null : compileOperand(operand.name, 'text', lists);
  const matchesType = operand.type === undefined ? null : compileOperand(operand.type, 'text', lists);
  return (attachments) => {
    const hasAttachments = attachments.length > 0;
    if (operand.any !== undefined && hasAttachments !== operand.any) return false;
    if (operand.countOver !== undefined) {
      const files = attachments.filter(({ isPackage, isInside }) => !isPackage && !isInside);
      if (files.length <= operand.countOver) return false;
    }
    if (!matchesName && !matchesType) return true;
    return attachments.some(
      (file) => (!matchesName || matchesName(file.name)) && (!matchesType || matchesType(file.type)),
    );
  };
}

/** The files that the condition tests: with their detected types if it uses those and they are known. */
function listTestedFiles(
  { attachments, detectedFiles }: MailFacts,
  recipient: RecipientFacts,
  { detectedType }: AttachmentOperand,
): MailFacts['attachments'] {
  if (detectedType === undefined || !(detectedFiles || recipient.detectedFiles)) return attachments;
  // The names of decrypted files are confidential, so they are left out.
  const decryptedFiles = (recipient.detectedFiles ?? []).map((file) => ({ ...file, name: '' }));
  return [...(detectedFiles ?? []), ...decryptedFiles].map((file) => ({
    ...file,
    type: file.detectedType,
    isOpaque: file.detectedType === '',
  }));
}

export const attachment: ConditionDefinition<AttachmentOperand> = {
  since: 1,
  requiredSchema: ({ detectedType }) => (detectedType === undefined ? 1 : DETECTED_TYPE_SCHEMA),
  schema: z.strictObject({
    any: z.boolean().optional(),
    name: textSchema.optional(),
    type: textSchema.optional(),
    detectedType: z.union([textSchema, z.array(textSchema).min(1)]).optional(),
    countOver: z.number().int().nonnegative().optional(),
  }),
  test: (operand, definitions) => {
    if (operand.detectedType !== undefined) {
      const match = compileAttachmentMatch(operand, definitions);
      return (mail, recipient) => match(mail, recipient) === 'always';
    }
    const matches = compileFilesTest(operand, definitions);
    return ({ attachments }) => matches(attachments);
  },
  describeValue: (mail, recipient, operand) =>
    listTestedFiles(mail, recipient, operand)
      .map(
        ({ name, type, isOpaque }) => `${name || '–'} (${type || '?'}${isOpaque ? ', content unknown' : ''})`,
      )
      .join(', '),
  // Invalid regular expressions in `name` and `type` are not errors, because older versions accepted them.
  problems: ({ name = '', type = '', detectedType = [] }, { lists }) => [
    ...operandProblems([name, type], 'substring', lists),
    ...operandProblems(detectedType, 'text', lists),
  ],
  warnings: ({ name = '', type = '', detectedType = [] }, { lists }) => [
    // Only a warning: older versions accepted such rule sets, and they must stay valid.
    ...regExpProblems([name, type]).map((problem) => `${problem}: it can never match`),
    ...quoteWarnings(name, 'text', lists),
    ...(name === '' || isList(name, lists) ? [] : nameWarnings(name)),
    ...[type, detectedType].flat().flatMap((pattern) => typeWarnings(pattern, lists)),
  ],
  field: { type: 'attachment' },
  begin: { any: true },
};
