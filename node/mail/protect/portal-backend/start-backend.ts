/** Starts the portal's back end in the `protect` process. */

import { z } from 'zod';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { secondCopy } from '#node/cluster/shadow/second-copy.ts';
import { type FinishSystemMail, systemMailWriter } from '#node/mail/protect/notices/system-mail.ts';
import type { Outbox } from '#node/mail/protect/outbox/outbox.ts';
import type { PortalBackend } from '#node/partners/portal/backend/port.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { type IpcServer, ipcServer } from '#node/platform/ipc/server.ts';
import { validatedCalls } from '#node/platform/ipc/validated-calls.ts';
import { type Log, stackFrames } from '#node/platform/runtime/log.ts';
import type { ProcessContext, RunningProcess } from '#node/platform/runtime/running-process.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { portalBackend } from './backend.ts';
import { partnerSpool } from './spool-partner-mail.ts';
import { submitReply } from './submit-reply.ts';

/** Serves the back end on its socket. Requests are validated first and never logged. */
const token = z.string().min(1).max(4000);
const password = z.string().max(512);
const address = z.string().max(64);

const REQUESTS = {
  open: z.strictObject({ link: token }),
  signIn: z.strictObject({ link: token, password, address }),
  confirm: z.strictObject({ pending: token, code: z.string().max(40), address }),
  register: z.strictObject({ link: token, password }),
  view: z.strictObject({ session: token }),
  changePassword: z.strictObject({ session: token, password }),
  setLanguage: z.strictObject({ session: token, language: z.enum(LANGUAGES) }),
  earlier: z.strictObject({ session: token }),
  signOut: z.strictObject({ session: token }),
  submit: z.strictObject({
    session: token,
    submission: z.string().regex(/^[0-9A-HJKMNP-TV-Z]{26}$/),
    content: z.string().regex(/^[A-Za-z0-9_-]{43}$/),
    upload: z.string().max(120),
    beginsAt: z.number().int().nonnegative(),
    attachments: z.number().int().nonnegative(),
  }),
} satisfies Record<keyof PortalBackend, z.ZodType>;

function serveBackend(socketPath: string, backend: PortalBackend, log: Log): Promise<IpcServer> {
  return ipcServer(socketPath, {
    calls: validatedCalls(REQUESTS, backend),
    onFault: (error, method) =>
      log.error(
        { method, fault: (error as Error).name, at: stackFrames(error) },
        'portal back end call failed',
      ),
  });
}

export interface BackendServices {
  readonly models: ReadModels;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: KeysPort;
  readonly outbox: Outbox;
  readonly nowMs: () => number;
  readonly finish: FinishSystemMail;
}

export async function startPortalBackend(
  context: ProcessContext,
  { models, ledger, keys, outbox, nowMs, finish }: BackendServices,
): Promise<RunningProcess> {
  const { settings, layout, log } = context;
  const spool = await partnerSpool(context, {
    ...{ incoming: layout.portalBackendIncoming, spare: layout.portalSpare },
    lost: 'portal replies',
  });
  const { node, hostname } = settings;
  const folder = layout.portalReady;
  const copies = secondCopy(layout, node, log);
  const submit = submitReply({
    ...{ ledger, keys, outbox, spool, folder, hostname, nowMs },
    secondCopy: copies,
  });
  const write = systemMailWriter({ layout, hostname, nowMs, finish });
  const backend = portalBackend({ models, ledger, keys, outbox, submit, write, node, nowMs });
  const server = await serveBackend(layout.portalSocket, backend, log);
  return {
    async stop() {
      await server.close();
      await spool.close();
      copies.close();
    },
  };
}
