/** The result of an import for each row of the file, as the server and the command line interpret it. Pure. */

/**
 * `restored`: the user had been removed. `renamed`: the user has a seat, and the file supplies a missing or damaged name.
 * `repeated`: an earlier row has the same user. `external`: the address is not in the caller's mail domains.
 */
export const SEAT_OUTCOMES = [
  'added',
  'restored',
  'renamed',
  'present',
  'repeated',
  'disabled',
  'sign-in-name',
  'external',
  'refused',
] as const;
export type SeatOutcome = (typeof SEAT_OUTCOMES)[number];

export interface ImportRow {
  /** The line, or a workbook's row, on which it starts. */
  readonly line: number;
  /** For a group, its name. */
  readonly address: string;
  readonly name: string;
  /** The first three compare a user with the list. `read` stands for a group, and for a user if no list is kept. */
  readonly outcome: 'new' | 'changed' | 'unchanged' | 'read' | 'no-address' | 'skipped';
  /** Null if no seats were requested, or the row has no user. */
  readonly seat: SeatOutcome | null;
  /** What is wrong with the row; usually empty. */
  readonly note: string;
}

const NO_SEAT_NOTES: Partial<Record<SeatOutcome, string>> = {
  disabled: 'The account is disabled.',
  'sign-in-name': 'The row has only a sign-in name, which may not be an email address.',
  external: 'This address is not in any of your mail domains.',
};

/** Why a row was not imported in full, in English. Empty if it was. */
export function describeRowProblem({ outcome, seat, note }: ImportRow): string {
  if (outcome === 'no-address') return 'The row has no email address.';
  return [seat && NO_SEAT_NOTES[seat], note].filter(Boolean).join(' ');
}

export const hasSeat = ({ seat }: ImportRow): boolean =>
  seat === 'added' || seat === 'restored' || seat === 'renamed' || seat === 'present';

/** The result for one row of a list. */
export interface EnrolledEntry {
  readonly address: string;
  readonly outcome: 'enrolled' | 'already-known' | 'refused';
  /** Why it was rejected. The first entry also has the warnings about the whole file. */
  readonly note: string;
  readonly line: number;
}

/** The result of importing seats, in the form of `people.enrollList`. */
export function toEnrolledEntries({
  rows,
  warnings,
}: {
  readonly rows: readonly ImportRow[];
  readonly warnings: readonly { readonly message: string }[];
}): EnrolledEntry[] {
  const toOutcome = (row: ImportRow): EnrolledEntry['outcome'] => {
    if (row.seat === 'added' || row.seat === 'restored') return 'enrolled';
    return hasSeat(row) || row.seat === 'repeated' ? 'already-known' : 'refused';
  };
  return rows
    .filter(({ outcome, seat }) => outcome !== 'read' || seat !== null)
    .map((row, index) => {
      const notes = [describeRowProblem(row), ...(index === 0 ? warnings.map(({ message }) => message) : [])];
      return { address: row.address, outcome: toOutcome(row), note: notes.join(' ').trim(), line: row.line };
    });
}
