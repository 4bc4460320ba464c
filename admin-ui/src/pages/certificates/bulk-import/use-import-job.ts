/** Uploads a large file in chunks, resuming after a lost connection, and then polls the import job. */

import { useMutation, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { api } from '#ui/api/client.ts';
import { TextError } from '#ui/api/error-text.ts';
import { CERTIFICATE_QUERIES } from '#ui/api/queries.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import type { ImportJob } from '#ui/api/types.ts';
import { fileAsBase64, saveFile } from '#ui/components/files.ts';
import { useAction } from '#ui/components/use-action.ts';

const CHUNK_BYTES = 4 * 1024 * 1024;
const POLL_MS = 1_000;
const ATTEMPTS_MAX = 5;
const RETRY_STEP_MS = 1_000;

export type Content = 'keys' | 'domain-keys' | 'trusted-cas' | 'pdf-passwords';

interface ImportRequest {
  readonly file: File;
  readonly content: Content;
  readonly passwords: File | null;
  readonly domains: File | null;
  readonly zipPassword: string;
  readonly password: string;
  readonly reason: string;
  /** Preview only: report the file's content without importing it. */
  readonly isPreview: boolean;
}

export function useImportJob() {
  const [id, setId] = useState<string | null>(null);
  const [uploadProgress, setUploadProgress] = useState<number | null>(null);
  const saveReport = useAction(() => api.imports.report.query({ id: id ?? '' }).then(saveFile));
  const start = useMutation({
    mutationFn: async ({ file, passwords, domains, isPreview, ...options }: ImportRequest) => {
      const jobId = crypto.randomUUID();
      setId(null);
      saveReport.reset();
      await uploadInChunks(jobId, file, setUploadProgress);
      const passwordsBase64 = passwords ? await fileAsBase64(passwords) : '';
      const domainsBase64 = domains && options.content === 'domain-keys' ? await fileAsBase64(domains) : '';
      const request = {
        ...options,
        id: jobId,
        fileName: file.name,
        passwordsBase64,
        domainsBase64,
        look: isPreview, // The API's name for a dry run.
      };
      await withRetries(() => api.imports.start.mutate(request));
      setId(jobId);
    },
    onSettled: () => setUploadProgress(null),
  });
  const query = useQuery({
    queryKey: [...trpc.imports.state.pathKey(), id],
    queryFn: async (): Promise<ImportJob> => {
      const state = await api.imports.state.query({ id: id ?? '' });
      if (state.state === 'gone') throw new TextError('importMany.gone');
      if (state.state === 'done') await invalidate(...CERTIFICATE_QUERIES, trpc.pdf);
      return state;
    },
    enabled: id !== null,
    refetchInterval: ({ state }) => (state.data?.state === 'done' || state.error ? false : POLL_MS),
  });
  return {
    start: (request: ImportRequest): void => start.mutate(request),
    /** The most recent request. */
    request: start.variables,
    uploadProgress,
    state: query.data,
    error: start.error ?? query.error ?? saveReport.error,
    isRunning: start.isPending || (id !== null && query.data?.state !== 'done' && !query.error),
    saveReport: (): void => saveReport.mutate(),
  };
}

async function uploadInChunks(id: string, file: File, onProgress: (fraction: number) => void): Promise<void> {
  let offset = 0;
  while (offset < file.size) {
    onProgress(offset / file.size);
    const base64 = await fileAsBase64(new File([file.slice(offset, offset + CHUNK_BYTES)], file.name));
    const { receivedBytes } = await withRetries(() => api.imports.upload.mutate({ id, offset, base64 }));
    offset = receivedBytes;
  }
}

/** Retries after a network error. This is safe because the server tracks what it has received. */
async function withRetries<T>(send: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await send();
    } catch (error) {
      const isNetworkError = !(error as { data?: unknown }).data; // There was no response from the server.
      if (!isNetworkError || attempt >= ATTEMPTS_MAX) throw error;
      await new Promise((resolve) => setTimeout(resolve, attempt * RETRY_STEP_MS));
    }
  }
}
