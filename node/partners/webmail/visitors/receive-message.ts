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

/** The returned function resolves to null, without reading the request, if the disk has no room for it. */
export function createMessageReceiver(
  site: VisitorSite,
): (request: FastifyRequest, formContext: VisitorFormContext) => Promise<ReceiveResult | null> {
  const { parent } = site;
  let gatewayKey = '';
  let folderPromise: Promise<SpoolFolder> | null = null;
  const reset = (): void => {
    folderPromise = null; // Start over after a failed sync or a full disk.
  };

  async function openFolder(): Promise<SpoolFolder> {
    const path = await parent.createVisitorFolder({});
    const spool = await openSealedFolder(path, 'post', () => Buffer.from(gatewayKey, 'base64url'), reset);
    process.once('exit', () => rmSync(path, { recursive: true, force: true }));
    return { path, spool };
  }

  async function acquireFolder(request: FastifyRequest): Promise<SpoolFolder | null> {
    try {
      folderPromise ??= openFolder();
      const folder = await folderPromise;
      const sizeBytes = Number(request.headers['content-length'] ?? 0);
      return (await parent.hasRoomForVisitor({ sizeBytes })) ? folder : null;
    } catch {
      reset();
      return null;
    }
  }

  return async (request, { pass, validatedPass, language, limits, formToken, defaultSubject, spoolKey }) => {
    gatewayKey = spoolKey;
    const folder = await acquireFolder(request);
    if (folder === null) return null;
    const uploadId = newUploadId();
    let form = { submission: '', subject: '', fromName: '' };
    let id = '';
    let permit = '';
    let admission: Admission | null = null;
    const sealed = createUploadFile(
      folder.spool,
      uploadId,
      (): VisitorSubmissionHeader => ({ v: 1, permit }),
    );
    const file: UploadFile = {
      get sizeBytes() {
        return sealed.sizeBytes;
      },
      push: sealed.push,
      abort: sealed.abort,
      async commit(files, content) {
        id = deriveId(form.submission, JSON.stringify([validatedPass.from, validatedPass.to, form, content]));
        const params = { pass, id, sizeBytes: sealed.sizeBytes, peer: request.ip, language };
        admission = await site.call(request, ADMIT_MESSAGE, params).catch(() => null);
        if (admission?.kind !== 'admitted') {
          sealed.abort();
          throw new SpoolError('spool-fault', 'no gateway has admitted the message');
        }
        permit = admission.permit;
        await sealed.commit(files);
      },
    };
    const uploaded = await receiveUpload(request.raw, request.headers, {
      file,
      limits,
      formToken,
      fieldsFirst: true,
      buildHeader(fields) {
        const readField = (name: string, charsMax: number): string =>
          (fields.get(name) ?? '').slice(0, charsMax).toWellFormed().trim();
        const submission = fields.get('submission');
        if (submission === null) return 'cutOff';
        form = {
          submission,
          subject: readField('subject', SUBJECT_CHARS_MAX) || defaultSubject,
          fromName: readField('name', NAME_CHARS_MAX),
        };
        return {
          from: validatedPass.from,
          fromName: form.fromName,
          to: [validatedPass.to],
          cc: [],
          subject: form.subject,
          inReplyTo: '',
          references: '',
          quoted: '',
          atMs: Date.now(),
        };
      },
    });
    if (uploaded.kind === 'refused') return { ...uploaded, admission };
    try {
      const isCollected = await parent.sendForVisitor({ folder: folder.path, upload: uploadId, id });
      return { ...uploaded, admission, isCollected };
    } catch {
      return { ...uploaded, kind: 'refused', problem: 'unavailableText', admission };
    }
  };
}
