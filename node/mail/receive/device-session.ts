/**
 * The device behind one SMTP session: who it is, and what it may send.
 *
 * A device proves that it is inside by AUTH on a submission listener, by its TLS certificate, or by its address on an inside listener.
 * The proof is checked again for each message, so a device that has been disabled cannot go on sending.
 */
import { parseFrom } from '#domain/formats/address/address-list.ts';
import { parseHeader } from '#domain/formats/mime/header.ts';
import type { SessionInfo } from '#domain/formats/smtp/envelope.ts';
import type { DeviceAccess } from './devices/device-access.ts';
import type { RejectionReason } from './devices/device-activity.ts';
import { type RegisteredDevice, validVerifiers } from './devices/device-registry.ts';
import type { HeaderCheck } from './incoming-message.ts';
import { parseMail } from './mail-command.ts';
import { REPLIES, type Reply } from './replies.ts';

const VERB_CHARS = 4;
/** Only a device that may send as anyone matches this address. */
const ARBITRARY_ADDRESS = 'anybody@anywhere.invalid';

export interface DeviceAuthentication {
  readonly device: RegisteredDevice;
  readonly method: NonNullable<SessionInfo['provenBy']>;
}

/** Both change during a session, by XCLIENT and by STARTTLS. */
interface Client {
  readonly remoteAddress: string;
  readonly secure: boolean;
}

export class DeviceSession {
  /** Whether only authenticated devices may send on this listener. */
  readonly isRequired: boolean;
  readonly #access: DeviceAccess;
  readonly #client: Client;
  /** The device that authenticated with AUTH. It stays set while the device is disabled, because it may be enabled again. */
  #authenticatedDevice: RegisteredDevice | null = null;

  constructor(access: DeviceAccess, client: Client, isRequired: boolean) {
    this.#access = access;
    this.#client = client;
    this.isRequired = isRequired;
  }

  get isAuthenticated(): boolean {
    return this.#authenticatedDevice !== null;
  }

  /** Returns null unless the client is an enabled device. */
  identify({
    zone,
    peerAddress,
    clientCertificate,
  }: Pick<SessionInfo, 'zone' | 'peerAddress' | 'clientCertificate'>): DeviceAuthentication | null {
    const { devices } = this.#access;
    if (this.#authenticatedDevice !== null) {
      const { name, passwords } = this.#authenticatedDevice;
      const device = devices.findByName(name, peerAddress);
      // The password must still be valid, so that a stolen one stops working on open connections once it is changed.
      const isSessionKey = (key: Buffer): boolean =>
        passwords.some(({ verifier }) => verifier.storedKey.equals(key));
      return device && validVerifiers(device).some(({ storedKey }) => isSessionKey(storedKey))
        ? { device, method: 'password' }
        : null;
    }
    const byCertificate = clientCertificate && devices.findByCertificate(clientCertificate, peerAddress);
    if (byCertificate) return { device: byCertificate, method: 'certificate' };
    const byAddress = zone === 'inside' ? devices.findByAddress(peerAddress) : null;
    return byAddress && { device: byAddress, method: 'address' };
  }

  /** Takes the result of a SASL exchange, and returns the reply to it. */
  finishAuth(name: string, outcome: RegisteredDevice | 'wrong' | 'throttled'): Reply {
    if (typeof outcome !== 'string') {
      this.#authenticatedDevice = outcome;
      return REPLIES.authenticated;
    }
    const isLocked = outcome === 'throttled';
    const { device = null, reason } = this.#access.devices.explainRejection(name, this.#client.remoteAddress);
    this.recordRejection(device, isLocked ? 'locked' : reason);
    return isLocked ? REPLIES.authTemporaryFailure : REPLIES.wrongPassword;
  }

  recordRejection(device: Pick<RegisteredDevice, 'name'> | null, reason: RejectionReason, detail = ''): void {
    const { activity } = this.#access;
    activity.recordRejection({
      peer: this.#client.remoteAddress,
      device: device?.name ?? null,
      why: reason,
      detail,
    });
  }

  /** Returns the rejection of a MAIL command, or null. */
  checkMail(command: Buffer, device: RegisteredDevice | null): Reply | null {
    if (device === null) {
      if (!this.isRequired && this.#authenticatedDevice === null) return null;
      if (this.#client.secure && this.#authenticatedDevice === null) this.recordRejection(null, 'no-sign-in');
      return REPLIES.authRequired;
    }
    const parsed = parseMail(command.toString('utf8').slice(VERB_CHARS), { requireTls: true });
    if (!parsed.ok) return null; // The transaction reports the syntax error.
    const { sender } = parsed.value;
    if (sender !== null && !device.maySendAs(sender)) {
      this.recordRejection(device, 'sender', `MAIL FROM ${sender}`);
      return REPLIES.senderNotAllowed;
    }
    const submitted = this.#access.messageCounts.get(device.name, Date.now());
    if (device.mailsPerHour === null || submitted < device.mailsPerHour) return null;
    this.recordRejection(device, 'limit', String(device.mailsPerHour));
    return REPLIES.tooManyMessages;
  }

  /** Checks From too, because recipients see it and signatures are made for it. */
  headerCheck({ device, method }: DeviceAuthentication): HeaderCheck {
    return (octets) => {
      const header = parseHeader(octets, 0);
      const from = parseFrom(header?.fields ?? []);
      // Without From, the envelope sender applies.
      const isMissing = header !== null && !from.ok && from.reason === 'from-missing';
      const isAllowed = from.ok ? device.maySendAs(from.address.text) : isMissing;
      // A device that may send as anyone may also send a malformed From.
      if (!isAllowed && !device.maySendAs(ARBITRARY_ADDRESS)) {
        this.recordRejection(device, 'sender', `From ${from.ok ? from.address.text : '?'}`);
        return REPLIES.senderNotAllowed;
      }
      this.#access.messageCounts.add(device.name, Date.now());
      this.#access.activity.recordSubmission(device.name, this.#client.remoteAddress, method);
      return null;
    };
  }
}
