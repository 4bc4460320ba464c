/**
 * The portal's back end. It handles links, sessions, passwords and pairs; the portal process knows none of them.
 *
 * Every call names its session or link and is validated here, in the same way on any gateway of a cluster. Expected
 * failures are returned as values. A call that must record an event first (a sign-in, a password change) returns
 * `unavailable`, with no effect, while that is impossible. Replies are accepted even then.
 * A pair is one sender and one recipient, who share a PDF password.
 */

import { randomUUID } from 'node:crypto';
import { foldStream } from '#domain/kernel/decider.ts';
import type { Language } from '#domain/kernel/language.ts';
import {
  currentPassword,
  findChosenPasswordTime,
  pairVisibleTo,
  pdfPairDecider,
  pdfPairStream,
  pdfUsername,
  replyPasswords,
} from '#domain/partners/pdf/pdf-pair.ts';
import { pdfRepliesDecider, pdfRepliesStream } from '#domain/partners/pdf/pdf-replies.ts';
import {
  createForgottenPasswordNotifier,
  type ForgottenPasswordPorts,
} from '#node/mail/protect/partners/pdf/forgotten-password.ts';
import { isPasswordProblem } from '#node/mail/protect/partners/pdf/pdf-passwords.ts';
import { type Branding, getDomainBranding } from '#node/partners/page-kit/branding.ts';
import { type OpenedLink, openLink } from '#node/partners/pdf-passwords/link-token.ts';
import { ipLockedUntil, logIn, recordIpAttempt } from '#node/partners/pdf-passwords/pair-login.ts';
import {
  isInvitationUsed,
  readPair,
  registerPartner,
  setPassword,
} from '#node/partners/pdf-passwords/pair-passwords.ts';
import type {
  LinkState,
  PasswordResult,
  PortalBackend,
  SessionView,
} from '#node/partners/portal/backend/port.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import { type CommandMeta, errorCode, execute, isLogUnavailable } from '#node/storage/ledger/execute.ts';
import type { Outbox } from '#node/storage/pending/outbox.ts';
import type { ReadModels } from '#projections/read-models.ts';
import {
  continueSession,
  endSession,
  getMessageKey,
  getSessionId,
  loadValidSession,
  newSession,
  type PortalSession,
  replyRecipients,
  sealSession,
} from './portal-session.ts';
import { checkCode, findCodeAccount, type SecondFactorDeps, sendCode } from './second-factor.ts';
import {
  allowedCodeMethods,
  type SignInCodeDeps,
  sendSignInCode,
  verifySignInCode,
} from './sign-in-codes.ts';
import type { SubmitReply } from './submit-reply.ts';

export interface BackendDeps
  extends SecondFactorDeps,
    Pick<SignInCodeDeps, 'sms'>,
    Pick<ForgottenPasswordPorts, 'settings'> {
  readonly models: ReadModels;
  readonly pdfKeys: PdfKeysPort;
  readonly keys: KeysPort;
  readonly outbox: Pick<Outbox, 'record' | 'has'>;
  readonly submit: SubmitReply;
}

export function createPortalBackend(deps: BackendDeps): PortalBackend {
  const { models, ledger, keys, nowMs } = deps;

  const openLinkToken = (
    purpose: 'pdf-reply' | 'pdf-invitation',
    token: string,
  ): Promise<OpenedLink | null> => openLink(keys, purpose, token, nowMs());

  const openValidLink = async (token: string): Promise<OpenedLink['link'] | null> => {
    const opened = await openLinkToken('pdf-reply', token);
    return opened?.expired === false ? opened.link : null;
  };

  const notifySender = createForgottenPasswordNotifier(deps);

  const createMeta = (partner: string, reason: string): CommandMeta => ({
    requestId: randomUUID(),
    actor: `partner/${partner}`,
    reason,
    atMs: nowMs(),
  });

  const loadSession = (token: string): Promise<PortalSession | null> => loadValidSession(deps, token);

  const signedInResult = async (portalSession: PortalSession) =>
    ({
      kind: 'signed-in',
      session: await sealSession(keys, portalSession),
      messageKey: getMessageKey(portalSession),
    }) as const;

  const getBranding = (sender: string, language: Language): Branding =>
    getDomainBranding(models, sender.slice(sender.lastIndexOf('@') + 1), language);

  function getLanguage(link: { pairSender: string; recipient: string; writer: string }): Language {
    const chosenLanguage = models.pdf.getPair(link.pairSender, link.recipient).language;
    return chosenLanguage ?? models.users.findDomain(link.writer)?.settings.language ?? 'en';
  }

  async function describeLink(opened: OpenedLink | null, kind: 'reply' | 'invitation'): Promise<LinkState> {
    if (!opened) return { kind: 'unknown' };
    const { link, expired } = opened;
    const language = getLanguage({ ...link, pairSender: link.sender });
    const branding = getBranding(link.writer, language);
    if (expired) return { kind: 'expired', branding, language };
    const charactersMin = models.pdf.policy.chosenCharactersMin;
    const pair = pairVisibleTo(models.pdf.getPair(link.sender, link.recipient), link.password);
    const chosenAtMs = findChosenPasswordTime(pair, link.sentAtMs, nowMs());
    const stream = pdfPairStream(link.sender, link.recipient);
    const passwords = kind === 'reply' ? replyPasswords(pair, link.sentAtMs) : [];
    const isNumericPassword = async ({ version, origin }: (typeof passwords)[number]): Promise<boolean> =>
      origin === 'made' && /^\d+$/.test(await deps.pdfKeys.pdfPassword({ stream, version }).catch(() => ''));
    const isNumeric =
      passwords.length > 0 && (await Promise.all(passwords.map(isNumericPassword))).every(Boolean);
    const username = pdfUsername(link.sender, link.recipient);
    const codeMethods = allowedCodeMethods(models, link);
    return {
      kind,
      branding,
      language,
      sender: link.writer,
      username,
      isNumeric,
      codeMethods,
      charactersMin,
      chosenAtMs,
    };
  }

  const lockedResult = (untilMs: number) =>
    ({ kind: 'locked', waitMs: Math.max(1000, untilMs - nowMs()) }) as const;

  async function registerPassword(link: OpenedLink['link'], password: string): Promise<PasswordResult> {
    const pair = { sender: link.sender, recipient: link.recipient };
    if (await isInvitationUsed(ledger, pair, link.sentAtMs)) return { kind: 'used' };
    const meta = createMeta(link.recipient, 'self-registration');
    const result = await registerPartner({ ledger, keys, models }, models.pdf.policy, pair, password, meta);
    if (result.kind === 'refused') return toRefusalResult(result.refusal);
    return { kind: 'registered' };
  }

  return {
    async open({ link }) {
      const reply = await openLinkToken('pdf-reply', link);
      return reply
        ? describeLink(reply, 'reply')
        : describeLink(await openLinkToken('pdf-invitation', link), 'invitation');
    },

    async signIn({ link: token, password, address }) {
      const opened = await openLinkToken('pdf-reply', token);
      if (!opened) return { kind: 'unknown' };
      if (opened.expired) return { kind: 'expired' };
      const { link } = opened;
      const pair = { sender: link.sender, recipient: link.recipient };
      return orUnavailable(async () => {
        const lockedUntilMs = await ipLockedUntil(ledger, address, pair, nowMs());
        if (lockedUntilMs > 0) return lockedResult(lockedUntilMs);
        const meta = createMeta(link.recipient, 'portal');
        const needsCode = models.pdf.policy.secondFactor === 'mail';
        const credentials = {
          password,
          messageSentAtMs: link.sentAtMs,
          offlinePasswordNumber: link.password,
        };
        const result = await logIn({ ledger, keys }, pair, credentials, meta, !needsCode);
        if (result.kind === 'unavailable') return result;
        if (result.kind === 'locked') return lockedResult(result.untilMs);
        await recordIpAttempt(ledger, address, result.kind === 'authenticated' ? 'correct' : 'wrong', meta);
        if (result.kind === 'wrong') return { kind: 'wrong' };
        const portalSession = newSession(link, token, result.passwordVersion, nowMs());
        if (needsCode)
          return { kind: 'code', pending: await sendCode(deps, portalSession, getLanguage(portalSession)) };
        return signedInResult(portalSession);
      });
    },

    async resume({ link: token, sessions }) {
      const link = await openValidLink(token);
      if (!link) return null;
      const message = { link, token, codes: allowedCodeMethods(models, link) };
      const continuedSessions = await Promise.all(
        sessions.map((sessionToken) => continueSession(deps, sessionToken, message).catch(ignoreUnavailable)),
      );
      const bestSession =
        continuedSessions.find((candidate) => candidate && !candidate.method) ??
        continuedSessions.find(Boolean);
      return bestSession ? signedInResult(bestSession) : null;
    },

    sendCode: ({ link: token, method, language }) =>
      orUnavailable(async () => {
        const link = await openValidLink(token);
        if (!link || !allowedCodeMethods(models, link).includes(method)) return { kind: 'unavailable' };
        return sendSignInCode(deps, link, method, language);
      }),

    signInWithCode: ({ link: token, method, code }) =>
      orUnavailable(async () => {
        const link = await openValidLink(token);
        if (!link || !allowedCodeMethods(models, link).includes(method)) return { kind: 'unknown' };
        const kind = await verifySignInCode(deps, link, method, code);
        return kind === 'correct'
          ? signedInResult({ ...newSession(link, token, 0, nowMs()), method })
          : { kind };
      }),

    askSender: ({ link: token }) =>
      orUnavailable(async () => {
        const link = await openValidLink(token);
        return { kind: link && (await notifySender(link)) ? 'asked' : 'expired' } as const;
      }),

    confirm: ({ pending, code, address }) =>
      orUnavailable(async () => {
        const pair = await findCodeAccount(deps, pending);
        if (!pair) return { kind: 'expired' };
        const lockedUntilMs = await ipLockedUntil(ledger, address, pair, nowMs());
        if (lockedUntilMs > 0) return lockedResult(lockedUntilMs);
        const meta = createMeta('code', 'portal');
        const result = await checkCode(deps, pending, code, meta);
        if (result.kind === 'locked') return lockedResult(result.untilMs);
        if (result.kind === 'expired') return { kind: 'expired' };
        await recordIpAttempt(ledger, address, result.kind === 'authenticated' ? 'correct' : 'wrong', meta);
        if (result.kind === 'wrong') return { kind: 'wrong' };
        return signedInResult(result.session);
      }),

    async register({ link: token, password }) {
      const opened = await openLinkToken('pdf-invitation', token);
      if (!opened) return { kind: 'unknown' };
      if (opened.expired) return { kind: 'expired' };
      return orUnavailable(() => registerPassword(opened.link, password));
    },

    view: ({ session: token, repliedToAll }) =>
      orUnavailable(async (): Promise<SessionView> => {
        const portalSession = await loadSession(token);
        if (!portalSession) return { kind: 'ended' };
        const { writer: sender, recipient, subject, messageId, sentAtMs, formToken } = portalSession;
        const language = getLanguage(portalSession);
        return {
          kind: 'valid',
          session: await sealSession(keys, {
            ...portalSession,
            usedAtMs: nowMs(),
            repliedToAll: repliedToAll ?? portalSession.repliedToAll,
          }),
          messageKey: getMessageKey(portalSession),
          name: getSessionId(portalSession),
          formToken,
          recipient,
          recipientName: portalSession.reply?.name ?? '',
          username: pdfUsername(portalSession.pairSender, recipient),
          ...replyRecipients(portalSession),
          omitsSome: portalSession.reply?.omitsSome === true,
          repliedToAll: portalSession.repliedToAll === true,
          hasPassword: !portalSession.method,
          subject,
          messageId,
          sentAtMs,
          language,
          branding: getBranding(sender, language),
          charactersMin: models.pdf.policy.chosenCharactersMin,
        };
      }),

    signOut: ({ session: token }) =>
      orUnavailable(async () => {
        await endSession(deps, token);
        return { kind: 'ended' } as const;
      }),

    async changePassword({ session: token, password }) {
      const portalSession = await loadSession(token);
      if (!portalSession) return { kind: 'expired' };
      const pair = { sender: portalSession.pairSender, recipient: portalSession.recipient };
      const credentials = { password, origin: 'chosen', spoolId: '' } as const;
      return orUnavailable(async () => {
        const current = currentPassword(await readPair(ledger, pair), nowMs());
        if (current?.version !== portalSession.password) return { kind: 'elsewhere' };
        const meta = createMeta(portalSession.recipient, 'changed by the partner');
        const result = await setPassword(
          { ledger, keys, models },
          models.pdf.policy,
          pair,
          credentials,
          meta,
        );
        return result.kind === 'refused' ? toRefusalResult(result.refusal) : { kind: 'registered' };
      });
    },

    async setLanguage({ session: token, language }) {
      const portalSession = await loadSession(token);
      if (!portalSession) return;
      const stream = pdfPairStream(portalSession.pairSender, portalSession.recipient);
      const command = { type: 'SetPdfLanguage', language, at: nowMs() } as const;
      const meta = createMeta(portalSession.recipient, 'portal');
      // Without a quorum, the language cookie applies in the meantime.
      await execute(ledger, pdfPairDecider, stream, command, meta).catch(ignoreUnavailable);
    },

    async listReplies({ session: token }) {
      const portalSession = await loadSession(token);
      if (!portalSession || portalSession.method) return [];
      const stored = await ledger.readStream(pdfRepliesStream(portalSession.writer, portalSession.recipient));
      const replies = foldStream(pdfRepliesDecider, stored);
      return replies.map(({ at, attachments, sizeBytes }) => ({ atMs: at, attachments, sizeBytes }));
    },

    async submit({ session: token, ...form }) {
      const portalSession = await loadSession(token);
      if (!portalSession) return { kind: 'ended' };
      return orUnavailable(() => deps.submit(portalSession, form));
    },
  };
}

/** Covers the event log, the `keys` process, the disk and replication to other gateways. */
const isUnavailable = (error: unknown): boolean =>
  isLogUnavailable(error) || ['unavailable', 'spool-full', 'not-copied'].includes(errorCode(error) ?? '');

async function orUnavailable<T>(run: () => Promise<T>): Promise<T | { readonly kind: 'unavailable' }> {
  try {
    return await run();
  } catch (error) {
    if (isUnavailable(error)) return { kind: 'unavailable' };
    throw error;
  }
}

function ignoreUnavailable(error: unknown): void {
  if (!isUnavailable(error)) throw error;
}

function toRefusalResult(reason: string): PasswordResult {
  return isPasswordProblem(reason) ? { kind: 'refused', problem: reason } : { kind: 'expired' };
}
