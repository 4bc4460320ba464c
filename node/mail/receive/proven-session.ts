/**
 * A session in which a device can prove that it is inside: by AUTH on a listener for devices, by its TLS certificate, or by its
 * address where only the inside connects. What it proves counts for each mail anew, so that a device that was switched off
 * brings no more.
 */
import { parseFrom } from '#domain/formats/address/address-list.ts';
import { parseHeader } from '#domain/formats/mime/header.ts';
import type { SessionFacts } from '#domain/formats/smtp/envelope.ts';
import type { WhyRefused } from './inside/device-marks.ts';
import { type Exchange, exchangeOf, MECHANISMS, type Mechanism } from './inside/sign-in-exchange.ts';
import { counting, type ToldDevice } from './inside/told-devices.ts';
import { parseMail, withoutAuthParameter } from './mail-command.ts';
import type { HeaderJudge } from './mail-intake.ts';
import { REPLIES, type Reply } from './replies.ts';
import { ReceiveSession } from './session.ts';
import { traceRefusal } from './transaction.ts';

type Done = () => void;
type Proof = { readonly device: ToldDevice; readonly by: NonNullable<SessionFacts['provenBy']> };

const COMMAND_CHARS = 4;

export class ProvenSession extends ReceiveSession {
  /** Of the device that signed in. */
  #signedIn: ToldDevice | null = null;

  /** Also while the device counts no more: it may again. */
  protected get hasSignedIn(): boolean {
    return this.#signedIn !== null;
  }

  /** Only who proves to be a device may bring mail here. */
  get #isForDevices(): boolean {
    return this.listener.forDevices === true;
  }

  protected override offers(): string[] {
    const canSignIn = this.#isForDevices && this.secure && this.#signedIn === null;
    return canSignIn ? [...super.offers(), `AUTH ${MECHANISMS.join(' ')}`] : super.offers();
  }

  protected override sessionFacts(): Omit<SessionFacts, 'receivedAtMs'> {
    const facts = super.sessionFacts();
    const proof = this.#proofIn(facts);
    return proof
      ? { ...facts, zone: 'inside', authenticatedAs: proof.device.name, provenBy: proof.by }
      : facts;
  }

  #proofIn({ zone, peerAddress, clientCertificate }: Omit<SessionFacts, 'receivedAtMs'>): Proof | null {
    const { devices } = this.context.inside;
    if (this.#signedIn !== null) {
      const { name, passwords } = this.#signedIn;
      const device = devices.named(name, peerAddress);
      // As it was then: one that was stolen and changed must not go on in a connection that is kept.
      const isSame = (key: Buffer): boolean =>
        passwords.some(({ verifier }) => verifier.storedKey.equals(key));
      return device && counting(device).some(({ storedKey }) => isSame(storedKey))
        ? { device, by: 'password' }
        : null;
    }
    const shown = clientCertificate && devices.withCertificate(clientCertificate, peerAddress);
    if (shown) return { device: shown, by: 'certificate' };
    const known = zone === 'inside' ? devices.withAddress(peerAddress) : null;
    return known && { device: known, by: 'address' };
  }

  /** RFC 4954 §4. Found by smtp-server by its name. */
  override handler_AUTH(command: Buffer, callback: Done): void {
    const [, wanted = '', initial, ...more] = command.toString('latin1').split(/ +/);
    const mechanism = MECHANISMS.find((one) => one === wanted.toUpperCase());
    const refusal = this.#whyNoSignIn(mechanism, more.length > 0);
    if (refusal !== null || mechanism === undefined) {
      this.reply(refusal ?? REPLIES.unknownMechanism);
      callback();
      return;
    }
    const exchange = exchangeOf(mechanism, this.context.inside.passwords, this.remoteAddress);
    void this.#turn(exchange, initial === undefined ? null : Buffer.from(initial), callback);
  }

  #whyNoSignIn(mechanism: Mechanism | undefined, isTooLong: boolean): Reply | null {
    if (!this.secure) return REPLIES.tlsFirst;
    if (this.#signedIn !== null || this.transaction) return REPLIES.signedInAlready;
    if (mechanism === undefined) return REPLIES.unknownMechanism;
    return isTooLong ? REPLIES.syntax : null;
  }

  /** `said`: as it came, in base64; `=` stands for nothing at all. */
  async #turn(exchange: Exchange, said: Buffer | null, callback: Done): Promise<void> {
    const text = said?.toString('latin1') ?? null;
    if (text === '*') this.reply(REPLIES.signInGivenUp);
    else if (text !== null && !/^(?:[A-Za-z0-9+/]*={0,2})$/.test(text)) this.reply(REPLIES.syntax);
    else {
      const turn = await exchange(text === null ? null : Buffer.from(text, 'base64'));
      if (turn === 'malformed') this.reply(REPLIES.syntax);
      else if ('challenge' in turn) {
        this._nextHandler = (line, next) => void this.#turn(exchange, line, next);
        this.send(334, Buffer.from(turn.challenge).toString('base64'), false);
      } else this.#signInEnded(turn.name, turn.checked);
    }
    callback();
  }

  #signInEnded(name: string, checked: ToldDevice | 'wrong' | 'wait'): void {
    if (typeof checked !== 'string') {
      this.#signedIn = checked;
      this.reply(REPLIES.signedIn);
      return;
    }
    const isLocked = checked === 'wait';
    const { device = null, why } = this.context.inside.devices.whyNot(name, this.remoteAddress);
    this.#turnedAway(device, isLocked ? 'locked' : why);
    this.reply(isLocked ? REPLIES.signInLater : REPLIES.wrongPassword);
  }

  #turnedAway(device: Pick<ToldDevice, 'name'> | null, why: WhyRefused, detail = ''): void {
    this.context.inside.marks.refused({
      peer: this.remoteAddress,
      device: device?.name ?? null,
      why,
      detail,
    });
  }

  /** Without TLS a device is offered no AUTH, and mostly goes away by itself. */
  override _onClose(): void {
    const spokeWithoutTls = !this.secure && !this._upgrading && this.openingCommand !== false;
    if (this.#isForDevices && spokeWithoutTls && !this._closed) this.#turnedAway(null, 'no-tls');
    super._onClose();
  }

  override handler_MAIL(said: Buffer, callback: Done): void {
    if (this.transaction) {
      super.handler_MAIL(said, callback);
      return;
    }
    const command = withoutAuthParameter(said);
    const proof = this.#proofIn(super.sessionFacts());
    const refusal = this.#whyNoMail(command, proof?.device ?? null);
    if (refusal !== null) {
      traceRefusal(this.context, this.sessionFacts(), refusal, command, null);
      this.reply(refusal);
      callback();
      return;
    }
    super.handler_MAIL(command, () => {
      if (proof) this.transaction?.judgeHeaderBy(this.#headerJudge(proof));
      callback();
    });
  }

  #whyNoMail(command: Buffer, device: ToldDevice | null): Reply | null {
    if (device === null) {
      if (!this.#isForDevices && this.#signedIn === null) return null;
      if (this.secure && this.#signedIn === null) this.#turnedAway(null, 'no-sign-in');
      return REPLIES.signInFirst;
    }
    const parsed = parseMail(command.toString('utf8').slice(COMMAND_CHARS), { requireTls: true });
    if (!parsed.ok) return null; // Refused as everybody's.
    const { sender } = parsed.value;
    if (sender !== null && !device.mayWriteAs(sender)) {
      this.#turnedAway(device, 'sender', `MAIL FROM ${sender}`);
      return REPLIES.notYourSender;
    }
    const brought = this.context.inside.mails.of(device.name, Date.now());
    if (device.mailsPerHour === null || brought < device.mailsPerHour) return null;
    this.#turnedAway(device, 'limit', String(device.mailsPerHour));
    return REPLIES.tooManyMails;
  }

  /** The readers of a mail see From, and signatures are made for it. */
  #headerJudge({ device, by }: Proof): HeaderJudge {
    return (octets) => {
      const header = parseHeader(octets, 0);
      const from = parseFrom(header?.fields ?? []);
      // Without a From the envelope says whose mail it is.
      const isMissing = header !== null && !from.ok && from.reason === 'from-missing';
      const isAllowed = from.ok ? device.mayWriteAs(from.address.text) : isMissing;
      // Who may write as anybody may also pass on what is odd.
      if (!isAllowed && !device.mayWriteAs('anybody@anywhere.invalid')) {
        this.#turnedAway(device, 'sender', `From ${from.ok ? from.address.text : '?'}`);
        return REPLIES.notYourSender;
      }
      this.context.inside.mails.add(device.name, Date.now());
      this.context.inside.marks.brought(device.name, this.remoteAddress, by);
      return null;
    };
  }
}
