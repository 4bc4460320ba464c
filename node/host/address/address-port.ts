/**
 * The interface of the privileged helper `sealgate cluster serve-address`, and its client. `web` posts a heartbeat to the helper's
 * Unix socket every second, and gets the helper's state in return. The socket's owner and mode control access.
 */
import { request } from 'node:http';
import { isIP } from 'node:net';
import { json } from 'node:stream/consumers';
import { z } from 'zod';
import { serviceSettings } from '#node/platform/config/service-settings.ts';

const CALL_TIMEOUT_MS = 3000;
const PEERS_MAX = 100;

/** Rejects zone identifiers (`%eth0`), for which `isIP` accepts almost any text. */
export const ipAddressSchema = z.string().refine((text) => /^[0-9a-f.:]+$/i.test(text) && isIP(text) !== 0);

const addressPlanSchema = serviceSettings
  .omit({ name: true })
  .extend({
    /** The other gateways' own addresses. */
    peers: z.array(ipAddressSchema).max(PEERS_MAX),
    /** The health endpoint of this gateway's SMTP server. */
    health: z.strictObject({ address: ipAddressSchema, port: z.number().int().min(1).max(65_535) }),
  })
  .refine(({ addresses }) => addresses.length > 0);

export const heartbeatSchema = z.strictObject({
  /** Null stops keepalived. */
  plan: addressPlanSchema.nullable(),
  /** Whether the processes other than the SMTP server are running. */
  isComplete: z.boolean(),
});

export type AddressPlan = z.infer<typeof addressPlanSchema>;
export type Heartbeat = z.infer<typeof heartbeatSchema>;

/**
 * How well a gateway can serve, best first. `degraded`: it accepts mail, but another process is down. `not-ready`: it
 * accepts no mail, but its admin UI works. `down`: neither.
 */
export const HEALTH_LEVELS = ['ready', 'degraded', 'not-ready', 'down'] as const;
export type HealthLevel = (typeof HEALTH_LEVELS)[number];

export interface HelperState {
  /** This gateway's health level. */
  readonly standing: HealthLevel;
  /** Why keepalived is not running, with the address or message concerned. Null if it is running or about to start. */
  readonly problem: {
    readonly code: 'no-interface' | 'own-address' | 'keepalived-missing' | 'keepalived-failed';
    readonly detail: string;
  } | null;
}

/** Rejects if the helper does not respond, or refuses the heartbeat. */
export function sendHeartbeat(socketPath: string, heartbeat: Heartbeat): Promise<HelperState> {
  return new Promise((resolve, reject) => {
    const options = {
      socketPath,
      method: 'POST',
      agent: false,
      signal: AbortSignal.timeout(CALL_TIMEOUT_MS),
    };
    request(options, (response) => {
      if (response.statusCode === 200) return resolve(json(response) as Promise<HelperState>);
      response.resume();
      reject(new Error('the helper refused the settings'));
    })
      .on('error', reject)
      .end(JSON.stringify(heartbeat));
  });
}
