/**
 * The state of a session's process: the keys that the user has unlocked, and the mailbox that they open. A `lock` is the
 * mailbox's private key, encrypted with the password.
 */

import { randomBytes } from 'node:crypto';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Language } from '#domain/kernel/language.ts';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import type { PasswordLock } from '#domain/partners/webmail/password-lock.ts';
import { decryptWithPassword, encryptWithPassword } from '#node/formats/crypto/password-lock.ts';
import type { PageContext } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import { relativeRoot } from '#node/partners/page-kit/http.ts';
import { Keyring } from '#node/partners/webmail/mailbox/keyring.ts';
import { type OpenMailbox, openMailbox } from '#node/partners/webmail/mailbox/open-mailbox.ts';
import {
  hasSecondFactor,
  NO_SECOND_FACTOR,
  openSecondFactor,
  type SecondFactor,
  sealSecondFactor,
} from '#node/partners/webmail/mailbox/second-factor.ts';
import { mailboxNav } from '#node/partners/webmail/pages/navigation.ts';
import { MAILBOX_NAME } from '#node/partners/webmail/protocol/delivery.ts';
import type { CodeMethod, EnteredCode } from '#node/partners/webmail/protocol/sign-in-requests.ts';
import { findOwnDomain, selectBranding } from '#node/partners/webmail/protocol/site-branding.ts';
import { findReplyableMessage } from './serve-pdf-replies.ts';
import { LANGUAGE_HEADER, type Session, type SignInForm, type SignInRefusal } from './session.ts';
import type { SessionConfig, SessionParent } from './session-calls.ts';
import { sealSignIn } from './sign-in-details.ts';
import { unlockWithAddressCode, unlockWithCode, unlockWithPassword } from './unlock.ts';

/** After this many wrong passwords the session ends, so further guesses must go through the rate-limited sign-in. */
const GUESSES_MAX = 6;
const EXIT_DELAY_MS = 500;

/** `verifying`: a sign-in has begun but has unlocked no key. `secondFactor`: the mailbox opens once that is verified. */
type SignInStage = 'new' | 'verifying' | 'secondFactor' | 'complete';

type SignInDetails = Pick<SignInForm, 'next' | 'language' | 'browser' | 'peer'>;

export class MailboxSession implements Session {
  readonly config: SessionConfig & { address: string; peer: string; pdfProof: string };
  readonly parent: SessionParent;
  readonly formToken = randomBytes(16).toString('base64url');
  readonly keyring = new Keyring();
  mustChangePassword: boolean;
  isInvited = false;
  nextPath = '/inbox';
  #signIn: SignInDetails | null = null;
  #privateKey: Buffer | null = null;
  #mailbox: OpenMailbox | null = null;
  #lock: PasswordLock | null;
  #secondFactor: SecondFactor = NO_SECOND_FACTOR;
  #guesses = 0;
  #pdfMessage: MessageHeader | undefined;
  /** Pages about no particular message, such as a reply's confirmation, keep the branding of the last one. */
  #brandingDomain: string | undefined;

  constructor(config: SessionConfig, parent: SessionParent) {
    this.config = { ...config, address: '', peer: '', pdfProof: '' };
    this.parent = parent;
    this.mustChangePassword = config.mustChangePassword;
    this.#lock = config.lock;
  }

  get stage(): SignInStage {
    if (this.#signIn === null) return 'new';
    if (this.#privateKey === null) return 'verifying';
    return this.#mailbox === null ? 'secondFactor' : 'complete';
  }

  getSignIn(): SignInDetails {
    return requireOpen(this.#signIn);
  }

  getMailbox(): OpenMailbox {
    return requireOpen(this.#mailbox);
  }

  getPrivateKey(): Buffer {
    return requireOpen(this.#privateKey);
  }

  getSecondFactor(): SecondFactor {
    return this.#secondFactor;
  }

  beginSignIn({ address, next, language, browser, peer }: SignInForm): void {
    this.#signIn = { next, language, browser, peer };
    this.config.address = address;
    this.config.peer = peer;
  }

  /** Verifies the form's code or password, and keeps the key that it unlocks. */
  async unlock(form: SignInForm): Promise<'complete' | 'secondFactor' | SignInRefusal> {
    const { address, password, code, addressCode, isInvited = false } = form;
    const { parent, config } = this;
    this.isInvited = isInvited;
    if (addressCode !== undefined) {
      this.mustChangePassword = false;
      return this.#addKey('email', await unlockWithAddressCode(parent, config, address, addressCode));
    }
    if (code) {
      this.mustChangePassword = false;
      return config.sealedSecondFactor === null ? this.#addCode(code) : 'hasTwoFactor';
    }
    const result = await this.#addPassword(password);
    // A PDF's mailbox is opened by the name in its link, and an account by its address.
    return MAILBOX_NAME.test(address) === config.isPdfMailbox || result === 'unavailable' ? result : 'wrong';
  }

  /** Called when both factors have been verified. */
  async completeSignIn(): Promise<void> {
    const { parent, config, keyring } = this;
    const { browser, peer } = this.getSignIn();
    const about = sealSignIn({ browser, peer }, config.publicKey);
    await parent.recordSignIn({ about, methods: keyring.methods });
    this.#openMailbox();
    if (config.isPdfMailbox) await this.identifyPdfUser().catch(() => {}); // A damaged message must not prevent the sign-in.
  }

  /** Verifies a further sign-in method in an open session. */
  async addMethod(code: EnteredCode): Promise<'complete' | SignInRefusal> {
    const result = await this.#addCode(code);
    await this.parent.setVerifiedMethods({ methods: this.keyring.methods });
    if (result === 'complete') this.#openMailbox(); // It has more messages now.
    return result;
  }

  async identifyPdfUser(): Promise<MessageHeader | undefined> {
    this.#pdfMessage ??= await findReplyableMessage(this.getMailbox());
    const replyAs = this.#pdfMessage?.replyAs;
    if (replyAs) {
      this.config.address = replyAs.address;
      this.config.pdfProof = replyAs.proof;
    }
    return this.#pdfMessage;
  }

  async verifyPassword(password: string): Promise<boolean> {
    this.#guesses += 1; // Count the attempt before checking it, so that concurrent attempts gain nothing.
    if (this.#guesses > GUESSES_MAX || this.#lock === null) return false;
    const isCorrect = (await decryptWithPassword(password, this.#lock)) !== null;
    if (isCorrect) this.#guesses = 0;
    else if (this.#guesses >= GUESSES_MAX) setTimeout(() => process.exit(0), EXIT_DELAY_MS);
    return isCorrect;
  }

  async setPassword(password: string): Promise<void> {
    const lock = await encryptWithPassword(password, this.getPrivateKey(), false);
    await this.parent.setPassword({ lock });
    this.#lock = lock;
    this.#guesses = 0;
    this.mustChangePassword = false;
  }

  async setSecondFactor(factor: SecondFactor): Promise<void> {
    await this.parent.saveSecondFactor({ sealed: sealSecondFactor(factor, this.config.publicKey) });
    this.#secondFactor = factor;
  }

  buildPageContext(request: FastifyRequest, returnPath: string | null, domain?: string): PageContext {
    const { shared, isPdfMailbox, pdfProof } = this.config;
    const language = request.headers[LANGUAGE_HEADER] as Language;
    const root = relativeRoot(request);
    this.#brandingDomain = findOwnDomain(shared, domain) ?? this.#brandingDomain;
    const branding = selectBranding(shared, { language, host: request.host, domain: this.#brandingDomain });
    const pageContext = { language, branding, root, returnPath };
    if (this.mustChangePassword || this.#mailbox === null) return pageContext;
    const nav = isPdfMailbox && pdfProof === '' ? html`` : mailboxNav(pageContext);
    const hasAccount = !isPdfMailbox && this.keyring.has('password');
    return {
      ...pageContext,
      extras: { nav, hasAccount, styleSheets: ['mailbox.css'], scripts: ['mailbox.js'] },
    };
  }

  exitAfterResponse(reply: FastifyReply): void {
    reply.raw.once('close', () => process.exit(0));
  }

  #openMailbox(): void {
    this.#mailbox = openMailbox(this.config.folder, this.keyring, this.parent);
  }

  async #addPassword(password: string): Promise<'complete' | 'secondFactor' | SignInRefusal> {
    const { parent, config, keyring } = this;
    const unlocked = await unlockWithPassword(parent, config, password);
    if (typeof unlocked === 'string') return unlocked;
    this.#privateKey = unlocked.key;
    this.#lock = unlocked.lock;
    keyring.add('password', unlocked.key, config.verifiedMethods);
    this.#secondFactor = openSecondFactor(config.sealedSecondFactor, keyring.getKey('password'));
    const needsEmailedCode = config.shared.secondFactor === 'mail' && !keyring.has('email');
    return config.isPdfMailbox || !(hasSecondFactor(this.#secondFactor) || needsEmailedCode)
      ? 'complete'
      : 'secondFactor';
  }

  async #addCode(code: EnteredCode): Promise<'complete' | SignInRefusal> {
    return this.#addKey(code.method, await unlockWithCode(this.parent, this.config, code));
  }

  #addKey(method: CodeMethod, key: Buffer | SignInRefusal): 'complete' | SignInRefusal {
    if (typeof key === 'string') return key;
    this.#privateKey ??= key;
    this.keyring.add(method, key);
    return 'complete';
  }
}

function requireOpen<T>(value: T | null): T {
  if (value === null) throw new Error('the mailbox is closed');
  return value;
}
