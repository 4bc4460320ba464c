/**
 * One SMTP listener: its allowed peers, connection limits and TLS certificate.
 *
 * A connection with a load balancer's own address is usually a health check. It is greeted without consulting `peers` or
 * the connection rules, and leaves no trace. It may also be anybody on the Internet, so it is never trusted.
 */

import { constants } from 'node:crypto';
import type { Socket } from 'node:net';
import { createSecureContext, type SecureContext, type SecureContextOptions, type TLSSocket } from 'node:tls';
import { SMTPServer } from 'smtp-server';
import type { SMTPConnectionOptions } from 'smtp-server/lib/smtp-connection.js';
import type { ServerCertificate } from '#node/pki/tls/certificate-folder.ts';
import { type CertificateForName, createSniCallback } from '#node/pki/tls/listener-certificate.ts';
import { STRICT_TLS } from '#node/pki/tls/strict-tls.ts';
import { createPeerMatcher, type PeerMatcher } from '#node/platform/auth/peer-list.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { listLoadBalancers } from '#node/platform/proxy-protocol/balancers.ts';
import { inheritAddresses, requireProxyProtocol } from '#node/platform/proxy-protocol/listener.ts';
import type { ReceiveContext } from './context.ts';
import { installClientCas } from './devices/client-certificate.ts';
import { recordTlsFailure } from './devices/device-activity.ts';
import type { PeerCounts } from './peer-counts.ts';
import { checkConnection, traceConnection } from './policy-checks.ts';
import { notReadyReason } from './readiness.ts';
import { REPLIES, type Reply } from './replies.ts';
import { type Admission, ReceiveSession } from './session.ts';

export type ListenerSettings = Settings['receive']['listeners'][number] & {
  readonly forDevices?: boolean;
  /** Implicit TLS instead of STARTTLS. */
  readonly isTls?: boolean;
};

const REJECTED_LINGER_MS = 2000; // Lets a rejected peer read the reply.
const PEERS_RULE = 'sealgate.yaml: peers of this listener'; // Traced in place of a connection rule's name.
/** RFC 7435 §3: a client whose handshake fails sends unencrypted, so older TLS is accepted. The best suites come first. */
const OPPORTUNISTIC_TLS = {
  minVersion: 'TLSv1',
  ciphers: `${STRICT_TLS.ciphers}:ECDHE+AES:DHE+AES:RSA+AESGCM:RSA+AES:!aNULL:!PSK:!AESCCM:@SECLEVEL=0`,
} as const;

export class ReceiveServer extends SMTPServer {
  certificateForName: CertificateForName = () => null;
  readonly #context: ReceiveContext;
  readonly #listener: ListenerSettings;
  readonly #peers: PeerCounts;
  /** False once TLS is turned off. The context stays, for the sessions that were offered STARTTLS. */
  #hasCertificate: boolean;
  #installedCas: object | null = null;
  readonly #isAllowed: PeerMatcher;
  readonly #isBalancer: PeerMatcher;

  constructor(
    listener: ListenerSettings,
    certificate: ServerCertificate | null,
    context: ReceiveContext,
    peers: PeerCounts,
  ) {
    super({
      name: context.settings.hostname,
      logger: false,
      disableReverseLookup: true,
      hideENHANCEDSTATUSCODES: false,
      hideDSN: false,
      disabledCommands: [
        ...(listener.forDevices ? [] : ['AUTH']),
        'XCLIENT',
        'XFORWARD',
        'WIZ',
        'SHELL',
        'KILL',
      ],
      socketTimeout: context.settings.receive.idleTimeoutMs,
      onConnect: (_session, ready) => ready(),
      secure: listener.isTls ?? false,
      authOptional: true, // The session enforces authentication itself.
      maxClients: context.settings.receive.connectionsMax, // Limits handshakes in progress.
      rejectUnauthorized: false, // An invalid client certificate is no reason to reject mail.
      ...certificate,
    });
    this.#context = context;
    this.#listener = listener;
    this.#peers = peers;
    this.#hasCertificate = certificate !== null;
    this.#isAllowed = listener.peers.length === 0 ? () => true : createPeerMatcher(listener.peers);
    const balancers = listLoadBalancers(context.settings);
    this.#isBalancer = balancers.length === 0 ? () => false : createPeerMatcher(balancers);
    requireProxyProtocol(this.server, listener.proxyProtocol, context.log);
    this.on('error', (error) => {
      context.log.debug({ error: error.message }, 'session error');
      if (listener.forDevices) recordTlsFailure(error, context.deviceAccess.activity);
    });
  }

  /** smtp-server's constructor calls this, and would otherwise install its publicly known default key. */
  override updateSecureContext(): void {
    this.secureContext ??= new Map();
    const { key, cert, requestCert } = this.options;
    if (!key || !cert) return;
    const createTlsContext = (certificate: Pick<SecureContextOptions, 'key' | 'cert'>): SecureContext =>
      createSecureContext({
        // A resumed TLS session has only the client's leaf certificate, so its chain could not be checked.
        ...(requestCert && { secureOptions: constants.SSL_OP_NO_TICKET }),
        ...certificate,
        ...(this.options.disabledCommands?.includes('AUTH') ? OPPORTUNISTIC_TLS : STRICT_TLS),
        dhparam: 'auto',
        honorCipherOrder: true,
      });
    this.secureContext.set('*', createTlsContext({ key, cert }));
    this.options.SNICallback = createSniCallback((name) => this.certificateForName(name), createTlsContext);
  }

  /** Applies to new sessions; null turns TLS off. Throws, and keeps the previous certificate, if TLS cannot use this one. */
  useCertificate(certificate: ServerCertificate | null): void {
    const { key, cert } = this.options;
    try {
      Object.assign(this.options, certificate);
      this.updateSecureContext();
    } catch (error) {
      Object.assign(this.options, { key, cert });
      throw error;
    }
    this.#hasCertificate = certificate !== null;
  }

  override connect(socket: Socket | TLSSocket, options?: SMTPConnectionOptions | null): void {
    this.#updateCertificateRequest();
    inheritAddresses(socket);
    const peer = peerAddress(socket);
    const isBalancer = this.#isBalancer(peer);
    const connection = { peer, listener: this.#listener.name, ...localEndpoint(socket) };
    const rejection =
      this.#checkPeer(peer) ?? (isBalancer ? null : checkConnection(this.#context, connection));
    // `sealgate status` connects from this machine, to see whether the listener is open.
    if (rejection === REPLIES.peerRejected && peer !== connection.localAddress)
      traceConnection(this.#context, connection, REPLIES.peerRejected, PEERS_RULE);
    if (rejection !== null) {
      reject(socket, rejection);
      return;
    }
    const admission = this.#admit(connection);
    this.options.socketTimeout = this.#context.settings.receive.idleTimeoutMs;
    const listener = { ...this.#listener, offersTls: this.#hasCertificate };
    const session = new ReceiveSession(this, socket, options, this.#context, listener, admission);
    this.connections.add(session);
    session.on('error', (error) => this._onError(error));
    session.init();
  }

  /** Counts the connection against its peer until it is released. */
  #admit(connection: Admission['connection']): Admission {
    let countedPeer = connection.peer;
    this.#peers.add(countedPeer, 1);
    return {
      connection,
      isListedPeer: (address) => this.#listener.peers.length > 0 && this.#isAllowed(address),
      isBalancer: this.#isBalancer,
      checkBalancer: () => {
        const { zone, peers, forDevices } = this.#listener;
        const isPublic = zone === 'outside' && peers.length === 0 && !forDevices;
        return isPublic ? checkConnection(this.#context, connection) : REPLIES.noClientAddress;
      },
      countAs: (newPeer) => {
        this.#peers.add(countedPeer, -1);
        this.#peers.add(newPeer, 1);
        countedPeer = newPeer;
        return this.#peers.get(newPeer) <= this.#context.settings.receive.connectionsPerPeerMax;
      },
      // Called by the session, because STARTTLS removes all listeners from the socket.
      release: () => this.#peers.add(countedPeer, -1),
    };
  }

  /** With implicit TLS, rejects a peer before the handshake. */
  override _acceptSocket(socket: Socket, handshake: boolean): (() => void) | false {
    if (handshake) {
      this.#updateCertificateRequest();
      if (!this.#hasCertificate || this.#checkPeer(peerAddress(socket)) !== null) {
        socket.on('error', () => {}).destroy();
        return false;
      }
    }
    return super._acceptSocket(socket, handshake);
  }

  /** Updates whether future handshakes request a client certificate. */
  #updateCertificateRequest(): void {
    const requestsCertificate = this.#listener.asksCertificate ?? this.#context.wantsCertificates();
    const installedCas = requestsCertificate ? installClientCas() : null;
    if (requestsCertificate === (this.options.requestCert ?? false) && installedCas === this.#installedCas)
      return;
    this.options.requestCert = requestsCertificate;
    this.#installedCas = installedCas;
    this.updateSecureContext();
  }

  #checkPeer(peer: string): Reply | null {
    const { connectionsMax, connectionsPerPeerMax } = this.#context.settings.receive;
    if (!this.#isAllowed(peer) && !this.#isBalancer(peer)) return REPLIES.peerRejected;
    const notReady = notReadyReason(this.#context);
    if (notReady === 'stopping') return REPLIES.stopping;
    if (notReady !== null) return notReady === 'disk-full' ? REPLIES.diskFull : REPLIES.notAccepting;
    const isFull = this.#peers.total >= connectionsMax || this.#peers.get(peer) >= connectionsPerPeerMax;
    return isFull ? REPLIES.tooManyConnections : null;
  }

  *sessions(): Iterable<ReceiveSession> {
    for (const connection of this.connections) if (connection instanceof ReceiveSession) yield connection;
  }
}

/** Converts an IPv4-mapped IPv6 address to IPv4. */
const unmapIpv4 = (address = ''): string => address.replace(/^::ffff:(?=\d+\.)/i, '');
const peerAddress = ({ remoteAddress }: Socket): string => unmapIpv4(remoteAddress);
const localEndpoint = ({ localAddress, localPort = 0 }: Socket) => ({
  localAddress: unmapIpv4(localAddress),
  localPort,
});

function reject(socket: Socket, { code, status, text }: Reply): void {
  socket.on('error', () => {});
  socket.resume();
  socket.end(`${code} ${status} ${text}\r\n`);
  const linger = setTimeout(() => socket.destroy(), REJECTED_LINGER_MS);
  socket.once('close', () => clearTimeout(linger));
}
