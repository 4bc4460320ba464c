/**
 * Receives a visitor's message. It is sealed to the gateways as it arrives, and kept only if a gateway then admits it.
 */

import { rmSync } from 'node:fs';
import type { FastifyRequest } from 'fastify';
import type { Language } from '#domain/kernel/language.ts';
import type { VisitorSubmissionHeader } from '#domain/partners/contact/visitor-submission.ts';
import type { ComposeLimits } from '#node/partners/page-kit/compose-form.ts';
import {
  createUploadFile,
  type UploadFile,
  type UploadOptions,
  type UploadResult,
} from '#node/partners/page-kit/message-upload.ts';
import { receiveUpload } from '#node/partners/page-kit/upload.ts';
import { newUploadId } from '#node/partners/webmail/compose/drafts.ts';
import { openSealedFolder } from '#node/partners/webmail/compose/sealed-uploads.ts';
import {
  ADMIT_MESSAGE,
  type OpenPass,
  type ResultOf,
  type VisitorCredential,
} from '#node/partners/webmail/protocol/visitor-requests.ts';
import { deriveId } from '#node/storage/spool/spool-id.ts';
import { SpoolError, type SpoolWriter } from '#node/storage/spool/spool-writer.ts';
import type { VisitorSite } from './visitor-site.ts';

const SUBJECT_CHARS_MAX = 200;
const NAME_CHARS_MAX = 100;

export interface VisitorFormContext {
  readonly pass: VisitorCredential;
  /** The gateway's validation of `pass`, with the sender and recipient that it allows. */
  readonly validatedPass: OpenPass;
  readonly language: Language;
  readonly limits: ComposeLimits;
  readonly formToken: string;
  /** Used if the visitor leaves the subject empty. */
  readonly defaultSubject: string;
  readonly spoolKey: string;
}

type Admission = ResultOf<typeof ADMIT_MESSAGE>;

/** `admission` is the gateway's response, if the upload got that far. */
type ReceiveResult = UploadResult & { readonly admission: Admission | null; readonly isCollected?: boolean };

interface SpoolFolder {
  readonly path: string;
  readonly spool: SpoolWriter;
}

export class MessageReceiver {
  readonly #site: VisitorSite;
  /** The gateways' public key, from the latest request. */
  #spoolKey = '';
  /** Reset after a failed sync or a full disk, so that the next message starts over. */
  #folder: Promise<SpoolFolder> | null = null;

  constructor(site: VisitorSite) {
    this.#site = site;
  }

  /** Returns null, without reading the request, if the disk has no room for it. */
  async receive(request: FastifyRequest, formContext: VisitorFormContext): Promise<ReceiveResult | null> {
    this.#spoolKey = formContext.spoolKey;
    const folder = await this.#acquireFolder(request);
    if (folder === null) return null;
    return new VisitorUpload(this.#site, request, formContext).receive(folder);
  }

  async #acquireFolder(request: FastifyRequest): Promise<SpoolFolder | null> {
    try {
      this.#folder ??= this.#openFolder();
      const folder = await this.#folder;
      const sizeBytes = Number(request.headers['content-length'] ?? 0);
      return (await this.#site.parent.hasRoomForVisitor({ sizeBytes })) ? folder : null;
    } catch {
      this.#folder = null;
      return null;
    }
  }

  async #openFolder(): Promise<SpoolFolder> {
    const path = await this.#site.parent.createVisitorFolder({});
    const getKey = (): Buffer => Buffer.from(this.#spoolKey, 'base64url');
    const spool = await openSealedFolder(path, 'post', getKey, () => {
      this.#folder = null;
    });
    process.once('exit', () => rmSync(path, { recursive: true, force: true }));
    return { path, spool };
  }
}

/** One posted form. Its fields arrive first, then its files, and the gateway is asked at the end. */
class VisitorUpload {
  readonly #site: VisitorSite;
  readonly #request: FastifyRequest;
  readonly #formContext: VisitorFormContext;
  #form = { submission: '', subject: '', fromName: '' };
  /** Derived from the whole message, so that a repeated post gets the same one. */
  #id = '';
  #admission: Admission | null = null;
  #permit = '';

  constructor(site: VisitorSite, request: FastifyRequest, formContext: VisitorFormContext) {
    this.#site = site;
    this.#request = request;
    this.#formContext = formContext;
  }

  async receive(folder: SpoolFolder): Promise<ReceiveResult> {
    const { limits, formToken } = this.#formContext;
    const upload = newUploadId();
    const uploaded = await receiveUpload(this.#request.raw, this.#request.headers, {
      file: this.#createFile(folder.spool, upload),
      limits,
      formToken,
      fieldsFirst: true,
      buildHeader: (fields) => this.#buildHeader(fields),
    });
    const admission = this.#admission;
    if (uploaded.kind === 'refused') return { ...uploaded, admission };
    try {
      const isCollected = await this.#site.parent.sendForVisitor({
        folder: folder.path,
        upload,
        id: this.#id,
      });
      return { ...uploaded, admission, isCollected };
    } catch {
      return { ...uploaded, kind: 'refused', problem: 'unavailableText', admission };
    }
  }

  #buildHeader(fields: URLSearchParams): ReturnType<UploadOptions['buildHeader']> {
    const { validatedPass, defaultSubject } = this.#formContext;
    const readField = (name: string, charsMax: number): string =>
      (fields.get(name) ?? '').slice(0, charsMax).toWellFormed().trim();
    const submission = fields.get('submission');
    if (submission === null) return 'cutOff';
    const subject = readField('subject', SUBJECT_CHARS_MAX) || defaultSubject;
    const fromName = readField('name', NAME_CHARS_MAX);
    this.#form = { submission, subject, fromName };
    return {
      from: validatedPass.from,
      fromName,
      to: [validatedPass.to],
      cc: [],
      subject,
      inReplyTo: '',
      references: '',
      quoted: '',
      atMs: Date.now(),
    };
  }

  /** A sealed file that can be committed only if a gateway admits the message. */
  #createFile(spool: SpoolWriter, upload: string): UploadFile {
    const sealed = createUploadFile(
      spool,
      upload,
      (): VisitorSubmissionHeader => ({ v: 1, permit: this.#permit }),
    );
    return {
      get sizeBytes() {
        return sealed.sizeBytes;
      },
      push: sealed.push,
      abort: sealed.abort,
      commit: (files, content) => this.#commit(sealed, files, content),
    };
  }

  async #commit(sealed: UploadFile, files: number, content: string | undefined): Promise<void> {
    const { pass, validatedPass, language } = this.#formContext;
    const form = this.#form;
    this.#id = deriveId(
      form.submission,
      JSON.stringify([validatedPass.from, validatedPass.to, form, content]),
    );
    const params = { pass, id: this.#id, sizeBytes: sealed.sizeBytes, peer: this.#request.ip, language };
    this.#admission = await this.#site.call(this.#request, ADMIT_MESSAGE, params).catch(() => null);
    if (this.#admission?.kind !== 'admitted') {
      sealed.abort();
      throw new SpoolError('spool-fault', 'no gateway has admitted the message');
    }
    this.#permit = this.#admission.permit;
    await sealed.commit(files);
  }
}
