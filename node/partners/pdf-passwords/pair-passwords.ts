/**
 * Generates, sets and registers the passwords of sender and recipient pairs, using the event log and the `keys` process.
 *
 * A secret is sealed for the version that its event will have, so each attempt on a changed stream seals anew. Whoever
 * loses the race for a new pair finds the winner's password; ids come from the caller's request (the spool id of a
 * mail), so a mail that is processed again, here or on another gateway, finds its own.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { type PasswordProblem, validateChosenPassword } from '#domain/partners/pdf/password-form.ts';
import { pdfInvitationDecider, pdfInvitationStream } from '#domain/partners/pdf/pdf-invitation.ts';
import {
  currentPassword,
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
import { recordSecret } from '#domain/pki/keys/sealed-secret.ts';
import type { KeysPort, SealedSecret, SecretPlace } from '#node/pki/keys/port.ts';
import { isGuessable } from '#node/platform/auth/guessable.ts';
import {
  appendWithRetry,
  type CommandMeta,
  draftOf,
  errorCode,
  execute,
  RETRIES_MAX,
} from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export interface PairPorts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: Pick<KeysPort, 'makePdfPassword' | 'sealPdfPassword'>;
}

/** A pair by its addresses; `sender` may be `*`. */
export interface PairName {
  readonly sender: string;
  readonly recipient: string;
}

/** Where a password stands, for `keys`. */
export interface PasswordPlace {
  readonly stream: string;
  readonly password: PdfPassword;
}

export type EnsureResult =
  | ({ readonly kind: 'done' } & PasswordPlace)
  | { readonly kind: 'refused'; readonly refusal: PdfPairRefusal };

export type SetResult =
  | { readonly kind: 'done' }
  | { readonly kind: 'refused'; readonly refusal: PdfPairRefusal | PasswordProblem };

/**
 * The password in force; made when there is none. Rejects with the log's errors: without a quorum a new pair waits, a
 * known one does not come here at all.
 */
export async function ensurePassword(
  ports: PairPorts,
  policy: PdfPolicy,
  pair: PairName,
  spoolId: string,
  meta: CommandMeta,
): Promise<EnsureResult> {
  const { form, bits } = policy;
  const sealing: Sealing = {
    type: 'MakePdfPassword',
    origin: 'made',
    spoolId,
    seal: (subject, place) => ports.keys.makePdfPassword({ form, bits, subject, place }),
    isDone: (state) => currentPassword(state, meta.atMs) !== null,
  };
  const { state, refusal } = await record(ports, policy, pair, sealing, meta);
  const password = currentPassword(state, meta.atMs);
  if (password) return { kind: 'done', stream: pdfPairStream(pair.sender, pair.recipient), password };
  return { kind: 'refused', refusal: refusal ?? 'no-password' };
}

/** A password that a person gave, in place of whatever there was. */
export async function setPassword(
  ports: PairPorts,
  policy: PdfPolicy,
  pair: PairName,
  given: {
    readonly password: string;
    readonly origin: Exclude<PdfPasswordOrigin, 'made'>;
    /** The mail that stated it, which may be processed twice; empty when no mail did. */
    readonly spoolId: string;
  },
  meta: CommandMeta,
): Promise<SetResult> {
  const { password, origin, spoolId } = given;
  const rules = { charactersMin: policy.chosenCharactersMin, encryption: policy.encryption };
  const addresses = [pair.sender, pair.recipient];
  const problem = validateChosenPassword(password, rules, addresses);
  if (problem) return { kind: 'refused', refusal: problem };
  if (await isGuessable(password, addresses)) return { kind: 'refused', refusal: 'too-simple' };
  const sealing: Sealing = {
    type: 'SetPdfPassword',
    origin,
    spoolId,
    seal: (subject, place) => ports.keys.sealPdfPassword({ password, subject, place }),
    isDone: (state, appended) =>
      appended ||
      (spoolId !== '' && state.passwords.some((p) => p.spoolId === spoolId && p.origin === origin)),
  };
  const { refusal } = await record(ports, policy, pair, sealing, meta);
  return refusal ? { kind: 'refused', refusal } : { kind: 'done' };
}

interface Sealing {
  readonly type: 'MakePdfPassword' | 'SetPdfPassword';
  readonly origin: PdfPasswordOrigin;
  readonly spoolId: string;
  seal(subject: string, place: SecretPlace): Promise<SealedSecret>;
  isDone(state: PdfPair, appended: boolean): boolean;
}

/** Until it is done, or refused; always on the newest state of the stream. */
async function record(
  ports: PairPorts,
  policy: PdfPolicy,
  pair: PairName,
  { type, origin, spoolId, seal, isDone }: Sealing,
  meta: CommandMeta,
): Promise<{ state: PdfPair; refusal: PdfPairRefusal | null }> {
  const sender = addressKey(pair.sender);
  const recipient = addressKey(pair.recipient);
  const stream = pdfPairStream(sender, recipient);
  const days = policy.expiresAfterDays;
  const expiresAt = days === null ? null : meta.atMs + days * DAY_MS;
  let appended = false;
  for (let attempt = 0; ; attempt++) {
    const stored = await ports.ledger.readStream(stream);
    const state = foldStream(pdfPairDecider, stored);
    if (isDone(state, appended)) return { state, refusal: null };
    const place = { stream, version: stored.length + 1, kind: PDF_PASSWORD_EVENT };
    const secret = recordSecret(await seal(`partner/${recipient}`, place));
    const facts = { sender, recipient, origin, secret, expiresAt, spoolId, at: meta.atMs };
    const command: PdfPairCommand = { type, ...facts };
    const decision = pdfPairDecider.decide(command, state);
    if (decision.kind === 'refused') return { state, refusal: decision.refusal };
    // One request may come again when its password was voided meanwhile: its event of then is another.
    const batchMeta = { ...meta, requestId: `${meta.requestId}|${stored.length}` };
    const drafts = decision.events.map((event, i) => draftOf(pdfPairDecider, stream, event, batchMeta, i));
    try {
      await appendWithRetry(ports.ledger, drafts, { stream, version: stored.length });
      appended = true;
    } catch (error) {
      if (errorCode(error) !== 'version-conflict' || attempt >= RETRIES_MAX) throw error;
    }
    // Read again at any rate: the same request on another gateway may have recorded its own secret under this id.
  }
}

/** State of a pair from the log itself, for a login and after a command. */
export async function readPair(ledger: Pick<LedgerPort, 'readStream'>, pair: PairName): Promise<PdfPair> {
  return foldStream(pdfPairDecider, await ledger.readStream(pdfPairStream(pair.sender, pair.recipient)));
}

/**
 * A partner chooses a password: after an invitation, or later in the portal in place of the one in force.
 *
 * What waits for it is let go by the gateway that holds it, as soon as the event is known there.
 */
export type RegisterResult = SetResult | { readonly kind: 'refused'; readonly refusal: 'not-invited' };

/** The caller has opened the token of the invitation; the invitation itself may have ended meanwhile. */
export async function registerPartner(
  ports: PairPorts,
  policy: PdfPolicy,
  pair: PairName,
  password: string,
  meta: CommandMeta,
): Promise<RegisterResult> {
  const stream = pdfInvitationStream(pair.sender, pair.recipient);
  const invitation = foldStream(pdfInvitationDecider, await ports.ledger.readStream(stream));
  if (invitation.status !== 'open' || meta.atMs >= invitation.expiresAt) {
    return { kind: 'refused', refusal: 'not-invited' };
  }
  const set = await setPassword(ports, policy, pair, { password, origin: 'chosen', spoolId: '' }, meta);
  if (set.kind === 'refused') return set;
  const accepted = { ...meta, requestId: `${meta.requestId}|accepted` };
  await execute(
    ports.ledger,
    pdfInvitationDecider,
    stream,
    { type: 'AcceptPdfInvitation', at: meta.atMs },
    accepted,
  );
  return { kind: 'done' };
}
