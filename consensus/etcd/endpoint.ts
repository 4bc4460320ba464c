/**
 * gRPC client for one etcd member: mutual TLS 1.3, calls with a deadline, and health tracking.
 *
 * After a failure the member counts as failing until it responds to a probe. gRPC keepalive pings cannot do this job,
 * because etcd allows them only while a call is in flight.
 */

import { isIP } from 'node:net';
import { checkServerIdentity, createSecureContext } from 'node:tls';
import {
  Client,
  type ClientDuplexStream,
  connectivityState,
  credentials,
  Metadata,
  type ServiceError,
} from '@grpc/grpc-js';
import { QuorumError } from '../key-value-quorum.ts';
import { errorFromStatus } from './call-failure.ts';
import { STATUS } from './cluster-messages.ts';
import type { Method } from './method.ts';

/** An intercontinental TCP and TLS handshake takes 4 round trips of 300 ms. */
const CONNECT_TIMEOUT_MS = 2_000;
const PROBE_INTERVAL_MS = 500;
const PROBE_TIMEOUT_MS = 1_000;
const RECEIVED_BYTES_MAX = 64 * 1024 * 1024; // The reader splits larger catch-up ranges, such as 100 events of 1 MiB.

const CHANNEL_OPTIONS = {
  // etcd closes the connection if it gets more than one ping in 5 s.
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 5_000,
  'grpc.initial_reconnect_backoff_ms': 200,
  'grpc.min_reconnect_backoff_ms': 200,
  'grpc.max_reconnect_backoff_ms': 2_000,
  'grpc.max_receive_message_length': RECEIVED_BYTES_MAX,
  // A proxy in the environment is meant for web traffic, and a service config from DNS could change retries.
  'grpc.enable_http_proxy': 0,
  'grpc.service_config_disable_resolution': 1,
  'grpc.use_local_subchannel_pool': 1,
};

/** All three are PEM text. */
export interface ClientCredentials {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
}

export interface UnaryOptions {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** For maintenance calls that work without a leader (status, defragmentation). */
  readonly leaderless?: boolean;
}

export type Stream = ClientDuplexStream<Uint8Array, Uint8Array>;

export class Endpoint {
  /** `host:port`. */
  readonly address: string;
  readonly #client: Client;
  #failing = false;
  #closed = false;
  #probe: NodeJS.Timeout | null = null;

  constructor(address: string, tls: ClientCredentials) {
    this.address = address;
    this.#client = createClient(address, tls);
  }

  get failing(): boolean {
    return this.#failing;
  }

  /** Rejects with QuorumError or EtcdRefusal. */
  async unary<Q, R>(method: Method<Q, R>, request: Q, options: UnaryOptions): Promise<R> {
    const { signal } = options;
    const deadlineMs = performance.now() + options.timeoutMs;
    const payload = method.encode(request);
    await this.#waitUntilReady(Math.min(CONNECT_TIMEOUT_MS, options.timeoutMs));
    if (signal?.aborted) throw new QuorumError('unavailable', 'aborted before it was sent');
    return new Promise<R>((resolve, reject) => {
      const call = this.#client.makeUnaryRequest<Buffer, R>(
        method.path,
        (bytes) => bytes,
        (bytes) => method.decode(bytes),
        payload,
        createMetadata(options),
        { deadline: Date.now() + Math.max(1, deadlineMs - performance.now()) },
        (error, response) => {
          signal?.removeEventListener('abort', abort);
          if (error) reject(errorFromStatus(error.code, error.details));
          else resolve(response as R);
        },
      );
      const abort = (): void => call.cancel();
      signal?.addEventListener('abort', abort, { once: true });
    });
  }

  /** Sends one request and reads one response on a new stream. Rejects like `unary`. */
  async exchange<Q, R>(method: Method<Q, R>, request: Q, timeoutMs: number): Promise<R> {
    const stream = await this.stream(method.path, timeoutMs);
    return new Promise<R>((resolve, reject) => {
      stream.on('data', (bytes: Uint8Array) => {
        stream.end();
        resolve(method.decode(bytes));
      });
      stream.on('error', (error: ServiceError) => reject(errorFromStatus(error.code, error.details)));
      stream.on('end', () => reject(new QuorumError('unclear', 'the stream ended without a response')));
      stream.write(method.encode(request));
    });
  }

  /** The stream fails after `timeoutMs`, if given. Rejects with `unavailable` if there is no connection. */
  async stream(path: string, timeoutMs?: number): Promise<Stream> {
    await this.#waitUntilReady(Math.min(CONNECT_TIMEOUT_MS, timeoutMs ?? CONNECT_TIMEOUT_MS));
    const deadline = timeoutMs === undefined ? {} : { deadline: Date.now() + timeoutMs };
    const toBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    return this.#client.makeBidiStreamRequest<Uint8Array, Uint8Array>(
      path,
      toBuffer,
      (bytes) => bytes,
      createMetadata({ leaderless: false }),
      deadline,
    );
  }

  /** Marks the member as failing. Others are tried first until it responds to a probe. */
  markFailing(): void {
    if (this.#failing || this.#closed) return;
    this.#failing = true;
    this.#scheduleProbe();
  }

  close(): void {
    this.#closed = true;
    if (this.#probe) clearTimeout(this.#probe);
    this.#client.close();
  }

  #scheduleProbe(): void {
    this.#probe = setTimeout(() => {
      void this.#isResponsive().then((responsive) => {
        if (this.#closed) return;
        if (responsive) this.#failing = false;
        else this.#scheduleProbe();
      });
    }, PROBE_INTERVAL_MS);
    this.#probe.unref();
  }

  async #isResponsive(): Promise<boolean> {
    try {
      const { leader } = await this.unary(STATUS, null, { timeoutMs: PROBE_TIMEOUT_MS, leaderless: true });
      return leader !== 0n;
    } catch (error) {
      // A member that rejects the request is still alive.
      return !(error instanceof QuorumError) || error.code === 'denied';
    }
  }

  /** Waits until the channel is connected, or has failed so that a call reports the cause immediately. */
  async #waitUntilReady(timeoutMs: number): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs;
    for (;;) {
      if (this.#closed) throw new QuorumError('unavailable', `${this.address}: closed`);
      const channel = this.#client.getChannel();
      const state = channel.getConnectivityState(true);
      if (state === connectivityState.READY || state === connectivityState.TRANSIENT_FAILURE) return;
      const remainingMs = deadlineMs - performance.now();
      if (remainingMs <= 0) throw new QuorumError('unavailable', `${this.address}: no connection`);
      await new Promise<void>((resolve) => {
        channel.watchConnectivityState(state, Date.now() + remainingMs, () => resolve());
      });
    }
  }
}

function createClient(address: string, tls: ClientCredentials): Client {
  const context = createSecureContext({
    ca: tls.ca,
    cert: tls.certificate,
    key: tls.key,
    minVersion: 'TLSv1.3',
  });
  const host = address.slice(0, address.lastIndexOf(':')).replace(/^\[|\]$/g, '');
  if (!isIP(host)) return new Client(address, credentials.createFromSecureContext(context), CHANNEL_OPTIONS);
  // An IP address is not a valid SNI name (RFC 6066 §3), so a placeholder is sent. The certificate must still match
  // the address.
  const identity = {
    checkServerIdentity: (_: string, peer: Parameters<typeof checkServerIdentity>[1]) =>
      checkServerIdentity(host, peer),
  };
  return new Client(address, credentials.createFromSecureContext(context, identity), {
    ...CHANNEL_OPTIONS,
    'grpc.ssl_target_name_override': 'address.invalid',
    'grpc.default_authority': address,
  });
}

/** With `hasleader`, a member without a leader rejects the call immediately instead of letting it time out. */
function createMetadata({ leaderless }: { readonly leaderless?: boolean }): Metadata {
  const fields = new Metadata();
  if (!leaderless) fields.set('hasleader', 'true');
  return fields;
}
