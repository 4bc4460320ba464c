/** Identifies the caller of a request: by session cookie for browsers, and by the local socket for the command line. */

import type { FastifyRequest } from 'fastify';
import type { SignIn } from '#node/admin/features/access/operators/sign-in.ts';
import type { Caller } from '#node/admin/server/api/context.ts';
import { CODE_HEADER, IDLE_HEADER, SYSTEM_USER_HEADER } from '#node/admin/server/api/request-guard.ts';
import { ACCESS_RULES } from './admin-router.ts';
import { createSessionCookie, type SessionCookie } from './api/session-cookie.ts';

const USER_CHARS_MAX = 80; // For two system user names; Linux allows 32 for each.

/** The local command line. Anyone who can open the socket owns the gateway's files anyway. */
const CLI_CALLER: Caller = {
  actor: 'cli',
  name: 'cli',
  roles: ['administrator'],
  procedures: ACCESS_RULES.allowedProcedures({ roles: ['administrator'], organisation: null }),
  areas: ACCESS_RULES.changeableAreas({ roles: ['administrator'], organisation: null }),
  organisation: null,
  mustChangePassword: false,
};

/** Metrics cover all organisations, and are not available to a session that has yet to complete its sign-in. */
export const hasGatewayWideAccess = (caller: Caller | null): boolean =>
  caller?.organisation === null && !caller.mustChangePassword && !caller.mustSetUpFactor;

/** How a request is authenticated: by session cookie, or by arriving over the socket. */
export interface RequestAuth extends SessionCookie {
  isTls(): boolean;
  resolveCaller(request: FastifyRequest): Promise<Caller | null>;
}

export function createCookieAuth(
  signIn: SignIn,
  { isTls, isDemo }: { isTls: () => boolean; isDemo: boolean },
): RequestAuth {
  const cookie = createSessionCookie({ isTls, isDemo });
  return {
    ...cookie,
    isTls,
    async resolveCaller(request) {
      const token = cookie.readToken(request);
      const isUserActivity = request.headers[IDLE_HEADER] === undefined;
      return token === null ? null : signIn.resolveSession(token, { isUserActivity });
    },
  };
}

export function createSocketAuth(signIn: SignIn): RequestAuth {
  return {
    isTls: () => false,
    readToken: () => null,
    async resolveCaller({
      headers: { authorization, [SYSTEM_USER_HEADER]: user, [CODE_HEADER]: codeHeader },
    }) {
      if (authorization === undefined)
        return typeof user === 'string'
          ? { ...CLI_CALLER, systemUser: user.slice(0, USER_CHARS_MAX) }
          : CLI_CALLER;
      // RFC 7617 §2: the first colon ends the name.
      const [, name = '', password = ''] =
        /^([^:]*):(.*)$/s.exec(Buffer.from(authorization.replace(/^Basic /, ''), 'base64').toString()) ?? [];
      // The header holds the ID of this CLI invocation and the 2FA code.
      const [run, code] = codeHeader?.toString().split(' ') ?? [];
      return signIn.authenticateCommandLine(name, password, run && code ? { run, code } : null);
    },
    setToken: () => {},
  };
}
