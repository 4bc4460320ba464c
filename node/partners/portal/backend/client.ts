/**
 * The back end's client. It waits briefly for a back end that is restarting and then returns `unavailable`, which
 * the user sees as an error page; nothing is lost.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { PortalBackend } from '#node/partners/portal/backend/port.ts';
import { createIpcClient, IpcError } from '#node/platform/ipc/client.ts';
import { type Call, portClient, type Result } from '#node/platform/ipc/port.ts';

const RECONNECT_TIMEOUT_MS = 10_000;
const RETRY_MS = 200;

const UNAVAILABLE = { kind: 'unavailable' } as const;

/** What each call returns if it fails. */
const FALLBACKS: { readonly [Name in keyof PortalBackend]: Result<PortalBackend[Name]> } = {
  open: UNAVAILABLE,
  signIn: UNAVAILABLE,
  resume: null,
  sendCode: UNAVAILABLE,
  signInWithCode: UNAVAILABLE,
  askSender: UNAVAILABLE,
  confirm: UNAVAILABLE,
  register: UNAVAILABLE,
  view: UNAVAILABLE,
  changePassword: UNAVAILABLE,
  setLanguage: undefined,
  listReplies: [],
  signOut: UNAVAILABLE,
  submit: UNAVAILABLE,
};

export function createBackendClient(socketPath: string): PortalBackend & { close(): void } {
  const ipc = createIpcClient<PortalBackend>(socketPath);

  const call: Call<PortalBackend> = async (method, request) => {
    const deadlineMs = performance.now() + RECONNECT_TIMEOUT_MS;
    for (;;) {
      try {
        return await ipc.call(method, request);
      } catch (error) {
        if (!(error instanceof IpcError)) throw error;
        if (error.code !== 'disconnected' || performance.now() >= deadlineMs) return FALLBACKS[method];
        await sleep(RETRY_MS);
      }
    }
  };

  return { ...portClient<PortalBackend>(FALLBACKS, call), close: ipc.close };
}
