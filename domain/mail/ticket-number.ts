/** Recognises the numbers that ticket systems add to a subject. Pure. */

const FORMS = [
  // `[Ticket#2041]` (OTRS, Zammad), `[example.org #2041]` (RT), `[Request ID :##2041##]` (ManageEngine)
  /\[[^[\]]{0,80}#\s?\d[^[\]]{0,80}\]/,
  // `[Ticket 2041]`, `Ticket #2041`, `Case: 2041`
  /\b(?:[Tt]icket|TICKET|[Cc]ase|CASE)(?: ID)?[ :#-]{1,4}\d+/,
  // `[HELP-12]` and `(HELP-12)` (Jira)
  /[[(][A-Z][A-Z0-9]{1,9}-\d+[\])]/,
  // `INC0012345` (ServiceNow)
  /\b[A-Z]{2,6}\d{7}\b/,
];
/** Jira Service Management writes its key without brackets. People write `COVID-19` in the same way. */
const BARE_KEY = /\b[A-Z][A-Z0-9]{1,9}-\d+\b/;
const NUMBERS_MAX = 5;

const combine = (forms: readonly RegExp[]): RegExp =>
  new RegExp(forms.map(({ source }) => source).join('|'), 'g');

const IN_ANY_MESSAGE = combine(FORMS);
const IN_GENERATED_MESSAGE = combine([...FORMS, BARE_KEY]);

/** `isGenerated`: a program wrote the message. */
export const findTicketNumbers = (subject: string, { isGenerated }: { isGenerated: boolean }): string[] =>
  (subject.match(isGenerated ? IN_GENERATED_MESSAGE : IN_ANY_MESSAGE) ?? []).slice(0, NUMBERS_MAX);

/** The part that stays the same however a number is written, as in `[Support #2041]` and `Ticket 2041`. */
export const toTicketDigits = (number: string): string =>
  (/#\s?(\d+)/.exec(number) ?? /(\d+)\D*$/.exec(number))?.[1] ?? '';
