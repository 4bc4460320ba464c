/** How operators sign in, as the parts of its page share it. */
import type { api } from '../../../api/client.ts';

export type SignInState = Awaited<ReturnType<typeof api.signIn.state.query>>;

export const SIGN_IN_KEY = ['sign-in'];
