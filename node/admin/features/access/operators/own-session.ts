/** The caller's session, for procedures that act on the caller's own account. */
import type { Session } from '#domain/admin/operators/session.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import { sessionOf } from './sessions.ts';
import type { SignIn } from './sign-in.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminContext {
    readonly signIn: SignIn;
  }
}

export function ownSession({ caller, signIn }: AdminContext): Session & { readonly id: string } {
  const id = caller?.session?.id ?? '';
  const session = sessionOf(signIn.deps, id);
  if (session === null) throw new AdminRefusal('not-allowed', 'This requires signing in to the admin UI.');
  return { ...session, id };
}

export const isOwnAccount = (method: Session['method']): boolean =>
  method !== 'provider' && method !== 'break-glass';
