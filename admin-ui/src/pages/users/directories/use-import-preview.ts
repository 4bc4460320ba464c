/** Fetches the preview of an import whenever its file or options change. */

import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { api } from '#ui/api/client.ts';
import { previewKey, trpc } from '#ui/api/query-client.ts';
import type { FileImport } from '#ui/api/types.ts';
import type { ImportOptions } from './import-options.tsx';

type ContentReader = () => Promise<string>;

/** Numbers the requests, because the content is too large to be part of a query key. */
let previewCounter = 0;

/**
 * Requests one preview at a time, because a large file keeps the server busy. `latest` is the last successful
 * preview. It is kept after an error, so that the operator can undo the choice that caused the error.
 */
export function useImportPreview(content: ContentReader | null, options: ImportOptions) {
  const [request, setRequest] = useState({ content, options, id: ++previewCounter });
  const [latest, setLatest] = useState<{ content: ContentReader; preview: FileImport } | null>(null);
  const query = useQuery({
    queryKey: previewKey(trpc.directory.preview, request.id),
    async queryFn() {
      if (!request.content) return null;
      const preview = await api.directory.preview.mutate({
        ...request.options,
        base64: await request.content(),
      });
      setLatest({ content: request.content, preview });
      return preview;
    },
    placeholderData: keepPreviousData,
    retry: false,
    staleTime: Infinity,
    gcTime: 0,
  });
  const isOutdated = request.content !== content || request.options !== options;
  if (isOutdated && !query.isFetching) setRequest({ content, options, id: ++previewCounter });
  const isCurrentFile = latest?.content === content;
  return {
    preview: isCurrentFile && !query.isError ? (query.data ?? null) : null,
    latest: isCurrentFile ? latest.preview : null,
    error: query.error,
    isReading: content !== null && (isOutdated || query.isFetching),
  };
}
