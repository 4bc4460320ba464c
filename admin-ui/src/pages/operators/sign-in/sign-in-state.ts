/** The state that the parts of the sign-in settings page share. */
import type { api } from '../../../api/client.ts';

export type SignInState = Awaited<ReturnType<typeof api.signIn.state.query>>;

/**
 * Changes on this page invalidate all queries, not just this one: they can impose a requirement on the
 * operator who made them, or clear an alert.
 */
export const SIGN_IN_KEY = ['sign-in'];
