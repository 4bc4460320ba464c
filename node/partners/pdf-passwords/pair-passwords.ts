/**
 * Generates, sets and registers the passwords of sender and recipient pairs, using the event log and the `keys` process.
 * Each pair shares one PDF password.
 *
 * A secret is sealed for the version that its event will have, so each retry on a changed stream seals it again. The
 * loser of a race for a new pair uses the winner's password. Event ids derive from the caller's request (a message's
 * spool id), so reprocessing a message on any gateway finds the same password.
 */

import { randomInt } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { type PasswordProblem, validateChosenPassword } from '#domain/partners/pdf/password-form.ts';
import { pdfInvitationDecider, pdfInvitationStream } from '#domain/partners/pdf/pdf-invitation.ts';
import {
  currentPassword,
  hasChosenSince,
  OFFLINE_NUMBER_MIN,
  PDF_PASSWORD_EVENT,
  type PdfPair,
  type PdfPairCommand,
  type PdfPairRefusal,
  type PdfPassword,
  type PdfPasswordOrigin,
  pdfPairDecider,
  pdfPairStream,
} from '#domain/partners/pdf/pdf-pair.ts';
import type { PdfPolicy } from '#domain/partners/pdf/pdf-policy.ts';
import { type SealedSecret, toRecordedSecret } from '#domain/pki/keys/sealed-secret.ts';
import type { KeysPort, SecretEventRef } from '#node/pki/keys/port.ts';
import { isGuessable } from '#node/platform/auth/guessable.ts';
import {
  appendWithRetry,
  type CommandMeta,
  errorCode,
  execute,
  isLogUnavailable,
  loadState,
  metaForStep,
  RETRIES_MAX,
  toNewEvent,
} from '#node/storage/ledger/execute.ts';
import type { OfflinePort } from '#node/storage/ledger/offline-port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface PairPorts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'> & {
    readonly offline?: Pick<OfflinePort, 'status'>;
  };
  readonly keys: Pick<KeysPort, 'generatePdfPassword' | 'sealPdfPassword'>;
  readonly models?: Pick<ReadModels, 'erasures'>;
}

/** `sender` may be `*`. */
export interface PairId {
  readonly sender: string;
  readonly recipient: string;
}

/** Where `keys` finds a password in the event log. */
export interface PasswordRef {
  readonly stream: string;
  readonly password: PdfPassword;
}

export type EnsureResult =
  ({ readonly kind: 'done' } & PasswordRef) | { readonly kind: 'refused'; readonly refusal: PdfPairRefusal };

export type SetResult =
  | { readonly kind: 'done' }
  | { readonly kind: 'refused'; readonly refusal: PdfPairRefusal | PasswordProblem };

/**
 * Returns the current password, generating one if needed. Rejects with the event log's errors; callers skip it for
 * pairs that already have a password.
 */
export async function ensurePassword(
  ports: PairPorts,
  policy: PdfPolicy,
  pair: PairId,
  spoolId: string,
  meta: CommandMeta,
): Promise<EnsureResult> {
  const { form, bits } = policy;
  const change: PasswordChange = {
    type: 'EnsurePdfPassword',
    origin: 'made',
    spoolId,
    seal: (subject, eventRef) => ports.keys.generatePdfPassword({ form, bits, subject, eventRef }),
    isDone: (state) => currentPassword(state, meta.atMs) !== null,
  };
  const { state, refusal } = await recordPassword(ports, policy, pair, change, meta);
  const password = currentPassword(state, meta.atMs);
  if (password) return { kind: 'done', stream: pdfPairStream(pair.sender, pair.recipient), password };
  return { kind: 'refused', refusal: refusal ?? 'no-password' };
}

/** Replaces the current password with a user-supplied one. */
export async function setPassword(
  ports: PairPorts,
  policy: PdfPolicy,
  pair: PairId,
  input: {
    readonly password: string;
    readonly origin: Exclude<PdfPasswordOrigin, 'made' | 'imported'>;
    /** The message whose subject contained the password (it may be processed twice), or empty. */
    readonly spoolId: string;
  },
  meta: CommandMeta,
): Promise<SetResult> {
  const { password, origin, spoolId } = input;
  const rules = { charactersMin: policy.chosenCharactersMin, encryption: policy.encryption };
  const addresses = [pair.sender, pair.recipient];
  const problem = validateChosenPassword(password, rules, addresses);
  if (problem) return { kind: 'refused', refusal: problem };
  if (await isGuessable(password, addresses)) return { kind: 'refused', refusal: 'too-simple' };
  const change: PasswordChange = {
    type: 'SetPdfPassword',
    origin,
    spoolId,
    seal: (subject, eventRef) => ports.keys.sealPdfPassword({ password, subject, eventRef }),
    isDone: (state, appended) =>
      appended ||
      (spoolId !== '' &&
        state.passwords.some((stored) => stored.spoolId === spoolId && stored.origin === origin)),
  };
  const { refusal } = await recordPassword(ports, policy, pair, change, meta);
  return refusal ? { kind: 'refused', refusal } : { kind: 'done' };
}

/** Records a password from another gateway, however weak. Returns false if the pair has a current one, which is kept. */
export async function importPassword(
  ports: PairPorts,
  policy: PdfPolicy,
  pair: PairId,
  password: string,
  meta: CommandMeta,
): Promise<boolean> {
  const { ledger, keys } = ports;
  let isSet = false;
  const change: PasswordChange = {
    type: 'EnsurePdfPassword',
    origin: 'imported',
    spoolId: '',
    seal: (subject, eventRef) => keys.sealPdfPassword({ password, subject, eventRef }),
    isDone(state, appended) {
      isSet = appended;
      return appended || currentPassword(state, meta.atMs) !== null;
    },
  };
  // Without the offline journal: an operator's change needs a majority.
  const onlineLedger: PairPorts['ledger'] = {
    readStream: (...request) => ledger.readStream(...request),
    append: (...request) => ledger.append(...request),
  };
  await recordPassword({ ...ports, ledger: onlineLedger }, policy, pair, change, meta);
  return isSet;
}

interface PasswordChange {
  readonly type: 'EnsurePdfPassword' | 'SetPdfPassword';
  readonly origin: PdfPasswordOrigin;
  readonly spoolId: string;
  seal(subject: string, eventRef: SecretEventRef): Promise<SealedSecret>;
  isDone(state: PdfPair, appended: boolean): boolean;
}

/** The exclusive upper bound of random password versions: the widest range that `randomInt` supports. */
const OFFLINE_NUMBER_LIMIT = 2 ** 48;

/** Retries on the latest state of the stream until the command is done or refused. */
async function recordPassword(
  ports: PairPorts,
  policy: PdfPolicy,
  pair: PairId,
  { type, origin, spoolId, seal, isDone }: PasswordChange,
  meta: CommandMeta,
): Promise<{ state: PdfPair; refusal: PdfPairRefusal | null }> {
  const sender = addressKey(pair.sender);
  const recipient = addressKey(pair.recipient);
  const stream = pdfPairStream(sender, recipient);
  const days = policy.expiresAfterDays;
  const expiresAt = days === null ? null : meta.atMs + days * DAY_MS;
  const isOffline = async (): Promise<boolean> => (await ports.ledger.offline?.status())?.active === true;
  // The stream starts again after an erasure, but the webmail servers remember the mailboxes of its old versions.
  const wasErased = [sender, recipient].some(
    (address) => ports.models?.erasures.listPseudonyms(address).length,
  );
  let appended = false;
  for (let attempt = 0; ; attempt++) {
    const stored = await ports.ledger.readStream(stream);
    const state = foldStream(pdfPairDecider, stored);
    if (isDone(state, appended)) return { state, refusal: null };
    const randomVersion =
      wasErased || (await isOffline()) ? randomInt(OFFLINE_NUMBER_MIN, OFFLINE_NUMBER_LIMIT) : null;
    try {
      const eventRef = { stream, version: randomVersion ?? stored.length + 1, kind: PDF_PASSWORD_EVENT };
      const secret = toRecordedSecret(await seal(`partner/${recipient}`, eventRef));
      const fields = {
        sender,
        recipient,
        origin,
        secret,
        expiresAt,
        spoolId,
        ...(randomVersion && { number: randomVersion }),
      };
      const command: PdfPairCommand = { type, ...fields, at: meta.atMs };
      const decision = pdfPairDecider.decide(command, state);
      if (decision.kind === 'refused') return { state, refusal: decision.refusal };
      // The same request may recur after its password was voided, or on the other side of a partition. It then needs a new id.
      const batchMeta = metaForStep(meta, eventRef.version - 1);
      const newEvents = decision.events.map((event, i) =>
        toNewEvent(pdfPairDecider, stream, event, batchMeta, i),
      );
      await appendWithRetry(ports.ledger, newEvents, { stream, version: stored.length });
      appended = true;
    } catch (error) {
      const wentOffline = randomVersion === null && isLogUnavailable(error) && (await isOffline());
      if ((errorCode(error) !== 'version-conflict' && !wentOffline) || attempt >= RETRIES_MAX) throw error;
    }
    // Always reread: the same request on another gateway may have recorded its own secret under this id.
  }
}

/** Reads a pair directly from the event log, for signing in and after a command. */
export async function readPair(ledger: Pick<LedgerPort, 'readStream'>, pair: PairId): Promise<PdfPair> {
  return foldStream(pdfPairDecider, await ledger.readStream(pdfPairStream(pair.sender, pair.recipient)));
}

/**
 * Whether the link of the invitation sent at `invitedAt` has been used. A link from an earlier invitation, or from the other
 * side of a partition, is valid for the open invitation too, unless the recipient has registered since. Otherwise, somebody
 * who intercepted the link could register again.
 */
export async function isInvitationUsed(
  ledger: Pick<LedgerPort, 'readStream'>,
  pair: PairId,
  invitedAt: number,
): Promise<boolean> {
  const stream = pdfInvitationStream(pair.sender, pair.recipient);
  const invitation = await loadState(ledger, pdfInvitationDecider, stream);
  if (invitation.status !== 'open') return invitation.status === 'accepted';
  return invitation.since !== invitedAt && hasChosenSince(await readPair(ledger, pair), invitedAt);
}

export type RegisterResult = SetResult | { readonly kind: 'refused'; readonly refusal: 'not-invited' };

/**
 * Sets the password that an invited recipient chose. The caller has verified the token, but the invitation may have
 * expired since. Each gateway releases its waiting messages when it sees the event.
 */
export async function registerPartner(
  ports: PairPorts,
  policy: PdfPolicy,
  pair: PairId,
  password: string,
  meta: CommandMeta,
): Promise<RegisterResult> {
  const stream = pdfInvitationStream(pair.sender, pair.recipient);
  const invitation = foldStream(pdfInvitationDecider, await ports.ledger.readStream(stream));
  if (invitation.status !== 'open' || meta.atMs >= invitation.expiresAt) {
    return { kind: 'refused', refusal: 'not-invited' };
  }
  const result = await setPassword(ports, policy, pair, { password, origin: 'chosen', spoolId: '' }, meta);
  if (result.kind === 'refused') return result;
  const command = { type: 'AcceptPdfInvitation', at: meta.atMs } as const;
  await execute(ports.ledger, pdfInvitationDecider, stream, command, metaForStep(meta, 'accepted'));
  return { kind: 'done' };
}
