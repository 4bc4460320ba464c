/**
 * The portal's back end. It handles links, sessions, passwords and pairs; the portal process knows none of them.
 *
 * Every call names its session or link and is validated here, in the same way on any gateway of a cluster. Expected
 * failures are returned as values. A call that must record an event first (a sign-in, a password change) returns
 * `unavailable`, with no effect, while that is impossible. Replies are accepted even then.
 * A pair is one sender and one recipient, who share a PDF password.
 */

import { createForgottenPasswordNotifier } from '#node/mail/protect/partners/pdf/forgotten-password.ts';
import type { PortalBackend } from '#node/partners/portal/backend/port.ts';
import type { BackendDeps } from './backend-deps.ts';
import { inspectLink, openValidLink } from './links.ts';
import { changePassword, register } from './password-changes.ts';
import { listReplies, setLanguage, viewSession } from './session-calls.ts';
import { endSession, loadValidSession } from './session-validity.ts';
import {
  confirmSecondFactor,
  requestSignInCode,
  resumeSession,
  signInWithCode,
  signInWithPassword,
} from './sign-in.ts';
import { orUnavailable } from './unavailable.ts';

export function createPortalBackend(deps: BackendDeps): PortalBackend {
  const notifySender = createForgottenPasswordNotifier(deps);
  return {
    open: (request) => inspectLink(deps, request),
    signIn: (request) => signInWithPassword(deps, request),
    confirm: (request) => orUnavailable(() => confirmSecondFactor(deps, request)),
    sendCode: (request) => orUnavailable(() => requestSignInCode(deps, request)),
    signInWithCode: (request) => orUnavailable(() => signInWithCode(deps, request)),
    resume: (request) => resumeSession(deps, request),
    register: (request) => register(deps, request),
    changePassword: (request) => changePassword(deps, request),
    view: (request) => orUnavailable(() => viewSession(deps, request)),
    setLanguage: (request) => setLanguage(deps, request),
    listReplies: (request) => listReplies(deps, request),

    askSender: ({ link: token }) =>
      orUnavailable(async () => {
        const link = await openValidLink(deps, token);
        return { kind: link && (await notifySender(link)) ? 'asked' : 'expired' } as const;
      }),

    signOut: ({ session: token }) =>
      orUnavailable(async () => {
        await endSession(deps, token);
        return { kind: 'ended' } as const;
      }),

    async submit({ session: token, ...form }) {
      const portalSession = await loadValidSession(deps, token);
      if (!portalSession) return { kind: 'ended' };
      return orUnavailable(() => deps.submit(portalSession, form));
    },
  };
}
