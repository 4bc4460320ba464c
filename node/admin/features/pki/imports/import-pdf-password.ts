/** Imports a PDF password that a recipient knows from another gateway. It never replaces one, and nobody is notified. */
import { validateChosenPassword } from '#domain/partners/pdf/password-form.ts';
import { currentPassword, pdfPairStream, wildcardSender } from '#domain/partners/pdf/pdf-pair.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { importPassword, type PairId, readPair } from '#node/partners/pdf-passwords/pair-passwords.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import type { JobEntry } from './imports-types.ts';
import type { PasswordRow } from './pdf-password-table.ts';

type Result = Pick<JobEntry, 'outcome' | 'note'>;

const refuse = (note: string): Result => ({ outcome: 'refused', note });
const EXISTING_PASSWORD_NOTE =
  'The recipient already has a password, which is kept. To replace it, reset it and import again.';
const ASSUMED_ENCODING_NOTE =
  'The password was read as Windows-1252 (Western European). If the file has another code page, save it as "CSV UTF-8".';

interface ImportOptions {
  readonly fileName: string;
  readonly actor: Actor;
  readonly isPreview: boolean;
}

interface ImportContext extends ImportOptions {
  readonly deps: ServiceDeps;
  /** The organisations that have a mail domain, and the first one. */
  readonly organisations: ReadonlySet<string | undefined>;
  /** The pairs that existed before the import. */
  readonly pairsByRecipient: ReadonlyMap<string, readonly PairId[]>;
}

/** Returns the function that imports one row. */
export function createPdfPasswordImporter(deps: ServiceDeps, options: ImportOptions) {
  const { pdf, users } = deps.models;
  const context: ImportContext = {
    ...options,
    deps,
    organisations: new Set([
      FIRST_ORGANISATION,
      ...[...users.domains()].map((domain) => domain.organisation),
    ]),
    pairsByRecipient: Map.groupBy(pdf.pairs(), ({ recipient }) => recipient),
  };
  return async (row: PasswordRow): Promise<JobEntry> => ({
    file: `${options.fileName}:${row.line}`,
    what: 'pdf-password',
    name: row.recipient === '' ? `line ${row.line}` : [row.sender, row.recipient].filter(Boolean).join(' → '),
    ...(await importRow(context, row)),
    id: null,
  });
}

async function importRow(context: ImportContext, row: PasswordRow): Promise<Result> {
  const { deps, actor, isPreview } = context;
  const problem = findProblem(context, row);
  if (problem !== '') return refuse(problem);
  const { recipient, password } = row;
  const pair = { sender: row.sender || wildcardSender(row.organisation || FIRST_ORGANISATION), recipient };
  const state = await readPair(deps.ledger, pair);
  const current = currentPassword(state, actor.atMs);
  // Only imported passwords are compared, so that a preview cannot be used to guess any other.
  for (const { version } of state.passwords.filter(({ origin }) => origin === 'imported')) {
    const stream = pdfPairStream(pair.sender, recipient);
    if (!(await deps.keys.checkPdfPassword({ stream, version, password }))) continue;
    if (version === current?.version) return { outcome: 'already-known', note: '' };
    return refuse('This password was imported before, and has since been reset, changed or has expired.');
  }
  if (current) return refuse(EXISTING_PASSWORD_NOTE);
  const note = buildNote(context, row, pair);
  if (isPreview) return { outcome: 'new', note };
  const isSet = await importPassword(
    deps,
    deps.models.pdf.policy,
    pair,
    password,
    metaForStep(actor, `pdf|${row.line}`),
  );
  return isSet ? { outcome: 'imported', note } : refuse(EXISTING_PASSWORD_NOTE);
}

function findProblem({ deps, organisations }: ImportContext, row: PasswordRow): string {
  const { pdf, users } = deps.models;
  const { problem, sender, recipient, organisation, password } = row;
  if (problem !== '') return problem;
  if (sender !== '' && users.findDomain(sender) === null)
    return 'The sender is not in any of your mail domains.';
  if (sender !== '' && pdf.policy.passwordPer === 'recipient')
    return 'The PDF policy has one password per recipient, so the sender must be empty.';
  if (organisation !== '' && !organisations.has(organisation))
    return 'The organisation does not exist or has no mail domain.';
  const rules = { charactersMin: 1, encryption: pdf.policy.encryption };
  const passwordProblem = validateChosenPassword(password, rules, [recipient]);
  if (passwordProblem === 'too-long') return 'The password is too long for a PDF.';
  return passwordProblem === 'odd-character' || passwordProblem === 'too-short'
    ? 'The password contains a character that PDF encryption does not support.'
    : '';
}

function buildNote({ deps, pairsByRecipient }: ImportContext, row: PasswordRow, pair: PairId): string {
  const { pdf, users } = deps.models;
  const { sender, recipient, password, hasGuessedEncoding } = row;
  const { chosenCharactersMin: charactersMin, encryption, passwordPer } = pdf.policy;
  const isWeak = validateChosenPassword(password, { charactersMin, encryption }, [recipient]) !== null;
  const recipientPairs =
    sender === '' && passwordPer === 'pair' ? (pairsByRecipient.get(recipient) ?? []) : [];
  const otherSenders = recipientPairs
    .map((other) => other.sender)
    .filter(
      (address) =>
        users.findDomain(address) && wildcardSender(users.findOrganisation(address) ?? '') === pair.sender,
    );
  const notes = [
    hasGuessedEncoding && ASSUMED_ENCODING_NOTE,
    isWeak && 'The password is weaker than the PDF policy allows for new ones.',
    otherSenders.length > 0 &&
      `These senders keep their own password for this recipient: ${otherSenders.join(', ')}.`,
  ];
  return notes.filter((note) => note !== false).join(' ');
}
