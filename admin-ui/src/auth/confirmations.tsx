/** Shows the one dialog in which operators prove again who they are, whenever a call is waiting for that. */
import { lazy, Suspense, useEffect, useState } from 'react';
import { setConfirmationPrompt } from '../api/confirmation.ts';

const ConfirmDialog = lazy(() => import('./confirm-dialog.tsx'));

export function Confirmations() {
  const [resolve, setResolve] = useState<{ give(isConfirmed: boolean): void } | null>(null);
  useEffect(() => {
    let pending: PromiseWithResolvers<boolean> | null = null;
    const give = (isConfirmed: boolean): void => {
      pending?.resolve(isConfirmed);
      pending = null;
      setResolve(null);
    };
    setConfirmationPrompt(() => {
      pending ??= Promise.withResolvers();
      setResolve({ give });
      return pending.promise;
    });
    return () => give(false);
  }, []);
  return <Suspense>{resolve && <ConfirmDialog onAnswer={resolve.give} />}</Suspense>;
}
