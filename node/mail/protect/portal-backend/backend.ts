/**
 * The desk: what the portal may ask of the inside. It knows links, sessions, passwords and pairs; the portal knows none.
 *
 * Every call names its session or link and is judged here, on any gateway of the cluster alike. Errors: an end that can
 * be expected is a value; what needs an event first (a sign-in, another password) is answered with `unavailable` while the
 * log takes none, and nothing has happened. An answer is taken all the same.
 */
import { randomUUID } from 'node:crypto';
import { foldStream } from '#domain/kernel/decider.ts';
import type { Language } from '#domain/kernel/language.ts';
import { passwordInForce, pdfPairDecider, pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import { pdfRepliesDecider, pdfRepliesStream } from '#domain/partners/pdf/pdf-replies.ts';
import { chosenSince } from '#domain/partners/pdf/reply-passwords.ts';
import type { Outbox } from '#node/mail/protect/outbox/outbox.ts';
import type { Look } from '#node/partners/page-kit/branding.ts';
import { lookOfDomain } from '#node/partners/page-kit/branding.ts';
import { type OpenedLink, openLink } from '#node/partners/pdf-passwords/link-token.ts';
import { addressLockedUntil, logIn, recordAddress } from '#node/partners/pdf-passwords/pair-login.ts';
import { readPair, registerPartner, setPassword } from '#node/partners/pdf-passwords/pair-passwords.ts';
import type { Opening, PortalDesk, Registered, SessionView } from '#node/partners/portal/backend/port.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { type CommandMeta, errorCode, execute, isLogAway } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import {
  endSession,
  goodSession,
  letterOf,
  newSession,
  type PortalSession,
  sealSession,
  sessionName,
} from './portal-session.ts';
import { accountOfCode, checkCode, type SecondFactorParts, sendCode } from './second-factor.ts';
import type { SubmitAnswer } from './submit-reply.ts';

export interface DeskParts extends SecondFactorParts {
  readonly models: ReadModels;
  readonly keys: KeysPort;
  readonly outbox: Pick<Outbox, 'record' | 'holds'>;
  readonly submit: SubmitAnswer;
}

type Link = OpenedLink['link'];

export function portalDesk(parts: DeskParts): PortalDesk {
  const { models, ledger, keys, nowMs } = parts;

  const linkOf = (purpose: 'pdf-reply' | 'pdf-invitation', token: string): Promise<OpenedLink | null> =>
    openLink(keys, purpose, token, nowMs());

  const metaOf = (partner: string, reason: string): CommandMeta => ({
    requestId: randomUUID(),
    actor: `partner/${partner}`,
    reason,
    atMs: nowMs(),
  });

  const session = (token: string): Promise<PortalSession | null> => goodSession(parts, token);

  const signedIn = async (made: PortalSession) =>
    ({ kind: 'signed-in', session: await sealSession(keys, made), letter: letterOf(made) }) as const;

  const lookOf = (writer: string, language: Language): Look =>
    lookOfDomain(models, writer.slice(writer.lastIndexOf('@') + 1), language);

  function languageOf(link: { pairSender: string; recipient: string; writer: string }): Language {
    const own = models.pdf.pair(link.pairSender, link.recipient).language;
    return own ?? models.people.domainOf(link.writer)?.settings.language ?? 'en';
  }

  function open(opened: OpenedLink | null, kind: 'reply' | 'invitation'): Opening {
    if (!opened) return { kind: 'unknown' };
    const { link, expired } = opened;
    const language = languageOf({ ...link, pairSender: link.sender });
    const look = lookOf(link.writer, language);
    if (expired) return { kind: 'expired', look, language };
    const charactersMin = models.pdf.policy.chosenCharactersMin;
    const pair = models.pdf.pair(link.sender, link.recipient);
    const chosenAtMs = chosenSince(pair, link.sentAtMs, nowMs());
    return { kind, look, language, sender: link.writer, charactersMin, chosenAtMs };
  }

  const lockedUntil = (untilMs: number) =>
    ({ kind: 'locked', waitMs: Math.max(1000, untilMs - nowMs()) }) as const;

  async function choose(link: Link, password: string): Promise<Registered> {
    const invitation = models.pdf.invitation(link.sender, link.recipient);
    if (invitation.status === 'accepted') return { kind: 'used' };
    const pair = { sender: link.sender, recipient: link.recipient };
    const meta = metaOf(link.recipient, 'self-registration');
    const done = await registerPartner({ ledger, keys }, models.pdf.policy, pair, password, meta);
    if (done.kind === 'refused') return refusal(done.refusal);
    return { kind: 'registered' };
  }

  return {
    async open({ link }) {
      const reply = await linkOf('pdf-reply', link);
      return reply ? open(reply, 'reply') : open(await linkOf('pdf-invitation', link), 'invitation');
    },

    async signIn({ link: token, password, address }) {
      const opened = await linkOf('pdf-reply', token);
      if (!opened) return { kind: 'unknown' };
      if (opened.expired) return { kind: 'expired' };
      const { link } = opened;
      const pair = { sender: link.sender, recipient: link.recipient };
      return orUnavailable(async () => {
        const until = await addressLockedUntil(ledger, address, pair, nowMs());
        if (until > 0) return lockedUntil(until);
        const meta = metaOf(link.recipient, 'portal');
        const asksCode = models.pdf.policy.secondFactor === 'mail';
        const given = { password, writtenAt: link.sentAtMs };
        const result = await logIn({ ledger, keys }, pair, given, meta, !asksCode);
        if (result.kind === 'locked') return lockedUntil(result.untilMs);
        await recordAddress(ledger, address, result.kind === 'in' ? 'right' : 'wrong', meta);
        if (result.kind === 'wrong') return { kind: 'wrong' };
        const made = newSession(link, token, result.password, nowMs());
        if (asksCode) return { kind: 'code', pending: await sendCode(parts, made, languageOf(made)) };
        return signedIn(made);
      });
    },

    async confirm({ pending, code, address }) {
      return orUnavailable(async () => {
        const pair = await accountOfCode(parts, pending);
        if (!pair) return { kind: 'expired' };
        const until = await addressLockedUntil(ledger, address, pair, nowMs());
        if (until > 0) return lockedUntil(until);
        const meta = metaOf('code', 'portal');
        const end = await checkCode(parts, pending, code, meta);
        if (end.kind === 'locked') return lockedUntil(end.untilMs);
        if (end.kind === 'expired') return { kind: 'expired' };
        await recordAddress(ledger, address, end.kind === 'in' ? 'right' : 'wrong', meta);
        if (end.kind === 'wrong') return { kind: 'wrong' };
        return signedIn(end.session);
      });
    },

    async register({ link: token, password }) {
      const opened = await linkOf('pdf-invitation', token);
      if (!opened) return { kind: 'unknown' };
      if (opened.expired) return { kind: 'expired' };
      return orUnavailable(() => choose(opened.link, password));
    },

    view: ({ session: token }) =>
      orUnavailable(async (): Promise<SessionView> => {
        const found = await session(token);
        if (!found) return { kind: 'ended' };
        const { writer, recipient, subject, messageId, sentAtMs, formToken } = found;
        const language = languageOf(found);
        return {
          kind: 'valid',
          session: await sealSession(keys, { ...found, usedAtMs: nowMs() }),
          letter: letterOf(found),
          name: sessionName(found),
          formToken,
          sender: writer,
          recipient,
          subject,
          messageId,
          sentAtMs,
          language,
          look: lookOf(writer, language),
          charactersMin: models.pdf.policy.chosenCharactersMin,
        };
      }),

    signOut: ({ session: token }) =>
      orUnavailable(async () => {
        await endSession(parts, token);
        return { kind: 'ended' } as const;
      }),

    async changePassword({ session: token, password }) {
      const found = await session(token);
      if (!found) return { kind: 'expired' };
      const pair = { sender: found.pairSender, recipient: found.recipient };
      const given = { password, origin: 'chosen', spoolId: '' } as const;
      return orUnavailable(async () => {
        const current = passwordInForce(await readPair(ledger, pair), nowMs());
        if (current?.version !== found.password) return { kind: 'elsewhere' };
        const meta = metaOf(found.recipient, 'changed by the partner');
        const set = await setPassword({ ledger, keys }, models.pdf.policy, pair, given, meta);
        return set.kind === 'refused' ? refusal(set.refusal) : { kind: 'registered' };
      });
    },

    async setLanguage({ session: token, language }) {
      const found = await session(token);
      if (!found) return;
      const stream = pdfPairStream(found.pairSender, found.recipient);
      const set = { type: 'SetPdfLanguage', language, at: nowMs() } as const;
      // Without a quorum the cookie of the language serves until there is one.
      await execute(ledger, pdfPairDecider, stream, set, metaOf(found.recipient, 'portal')).catch(
        unlessNoQuorum,
      );
    },

    async earlier({ session: token }) {
      const found = await session(token);
      if (!found) return [];
      const stored = await ledger.readStream(pdfRepliesStream(found.writer, found.recipient));
      return foldStream(pdfRepliesDecider, stored).map(({ at, attachments, sizeBytes }) => ({
        atMs: at,
        attachments,
        sizeBytes,
      }));
    },

    async submit({ session: token, ...form }) {
      const found = await session(token);
      if (!found) return { kind: 'ended' };
      return orUnavailable(() => parts.submit(found, form));
    },
  };
}

/** Of the log, of the `keys` process, of the disk, of the gateways that take a second copy. */
const isAway = (error: unknown): boolean =>
  isLogAway(error) || ['unavailable', 'spool-full', 'not-copied'].includes(errorCode(error) ?? '');

async function orUnavailable<T>(run: () => Promise<T>): Promise<T | { readonly kind: 'unavailable' }> {
  try {
    return await run();
  } catch (error) {
    if (isAway(error)) return { kind: 'unavailable' };
    throw error;
  }
}

function unlessNoQuorum(error: unknown): void {
  if (!isAway(error)) throw error;
}

const PROBLEMS = ['too-short', 'too-long', 'odd-character', 'too-simple', 'names-a-person'] as const;

function refusal(why: string): Registered {
  const problem = PROBLEMS.find((one) => one === why);
  return problem ? { kind: 'refused', problem } : { kind: 'expired' };
}
