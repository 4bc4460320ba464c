/**
 * Records each device's last submission and recent rejections for the admin UI, in a file in the trace folder.
 *
 * Unknown user names are not stored, because users mistakenly type passwords there.
 */
import { writeFileSync } from 'node:fs';
import { z } from 'zod';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const OLD_TLS_ERROR =
  /unsupported protocol|version too low|wrong version|no shared cipher|no protocols|legacy/i;
const UNTRUSTED_CERTIFICATE_ERROR =
  /unknown ca|bad certificate|certificate unknown|alert certificate|unsupported certificate/i;

const WRITE_DELAY_MS = 2000;
const REJECTIONS_MAX = 50;

/** `elsewhere`: the client address is not allowed. `ended`: the device has expired. `no-trust`: it rejected our certificate. */
const rejectionReasonSchema = z.enum([
  'password',
  'elsewhere',
  'ended',
  'locked',
  'no-sign-in',
  'no-tls',
  'old-tls',
  'no-trust',
  'sender',
  'limit',
]);
export type RejectionReason = z.infer<typeof rejectionReasonSchema>;

const deviceActivitySchema = z.object({
  v: z.literal(1),
  devices: z.record(z.string(), z.object({ atMs: z.number(), peer: z.string(), by: z.string() })),
  /** Newest last; one entry per peer and reason. */
  refused: z.array(
    z.object({
      atMs: z.number(),
      peer: z.string(),
      device: z.string().nullable(),
      /** The reason for the rejection. */
      why: rejectionReasonSchema,
      detail: z.string(),
      count: z.number(),
    }),
  ),
});
export type DeviceActivity = z.infer<typeof deviceActivitySchema>;

/** Returns null if the file is missing or truncated. */
export function parseDeviceActivity(text: string | null): DeviceActivity | null {
  return text === null ? null : (deviceActivitySchema.safeParse(parseJsonOrNull(text)).data ?? null);
}

export interface DeviceActivityLog {
  /** The address of its last accepted submission; null if there was none. */
  lastPeer(device: string): string | null;
  recordSubmission(device: string, peer: string, authMethod: string): void;
  /** Records a rejection. `why` is its reason. */
  recordRejection(rejection: {
    peer: string;
    device: string | null;
    why: RejectionReason;
    detail: string;
  }): void;
  close(): void;
}

export function openDeviceActivity(path: string, log: Log): DeviceActivityLog {
  const activity = parseDeviceActivity(readTextIfExists(path)) ?? { v: 1, devices: {}, refused: [] };
  let timer: NodeJS.Timeout | null = null;
  const write = (): void => {
    timer = null;
    try {
      writeFileSync(path, JSON.stringify(activity));
    } catch (error) {
      log.error({ error: (error as Error).message }, 'cannot write device activity');
    }
  };
  const scheduleWrite = (): void => {
    timer ??= setTimeout(write, WRITE_DELAY_MS);
  };
  return {
    lastPeer: (device) => activity.devices[device]?.peer ?? null,
    recordSubmission(device, peer, authMethod) {
      activity.devices[device] = { atMs: Date.now(), peer, by: authMethod };
      scheduleWrite();
    },
    recordRejection(rejection) {
      const index = activity.refused.findIndex(
        ({ peer, device, why }) =>
          peer === rejection.peer && device === rejection.device && why === rejection.why,
      );
      const [previous] = index === -1 ? [] : activity.refused.splice(index, 1);
      // Logged only once: a device with an outdated password keeps trying for weeks.
      if (!previous) log.warn(rejection, 'device rejected');
      activity.refused.push({ ...rejection, atMs: Date.now(), count: (previous?.count ?? 0) + 1 });
      if (activity.refused.length > REJECTIONS_MAX) activity.refused.shift();
      scheduleWrite();
    },
    close() {
      if (!timer) return;
      clearTimeout(timer);
      write();
    },
  };
}

function classifyTlsFailure(description: string): RejectionReason | null {
  if (OLD_TLS_ERROR.test(description)) return 'old-tls';
  return UNTRUSTED_CERTIFICATE_ERROR.test(description) ? 'no-trust' : null;
}

/** Records a failed handshake on a submission listener, if the error shows what to fix on the device. */
export function recordTlsFailure(
  error: Error & {
    readonly code?: string;
    readonly meta?: { readonly message?: string; readonly remoteAddress?: string };
    readonly remoteAddress?: string;
  },
  activity: DeviceActivityLog,
): void {
  const description = `${error.code ?? ''} ${error.meta?.message ?? ''} ${error.message}`;
  const reason = classifyTlsFailure(description);
  const peer = error.remoteAddress ?? error.meta?.remoteAddress;
  // A plain disconnect is a port scan or a device that was switched off.
  if (reason !== null && peer) activity.recordRejection({ peer, device: null, why: reason, detail: '' });
}
