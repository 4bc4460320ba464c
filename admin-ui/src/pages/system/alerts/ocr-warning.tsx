/** Tells an operator who chooses a content rule on which gateways OCR is off. Renders nothing if it works on all. */

import { useQuery } from '@tanstack/react-query';
import { trpc } from '#ui/api/query-client.ts';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { AlertList } from './alert-text.tsx';

export function OcrWarning() {
  // The operator may have installed Tesseract since the last check.
  const check = useQuery(trpc.policy.checkOcr.queryOptions(undefined, { staleTime: 0, gcTime: 0 }));
  return (
    <>
      <ErrorNotice error={check.error} />
      <AlertList alerts={check.data ?? []} />
    </>
  );
}
