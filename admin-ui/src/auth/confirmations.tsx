/** Shows the one dialog in which operators prove again who they are, whenever a call is waiting for that. */
import { lazy, Suspense, useEffect, useState } from 'react';
import { askForConfirmationBy } from '../api/confirmation.ts';

const ConfirmDialog = lazy(() => import('./confirm-dialog.tsx'));

export function Confirmations() {
  const [answer, setAnswer] = useState<{ give(isConfirmed: boolean): void } | null>(null);
  useEffect(() => {
    let asked: PromiseWithResolvers<boolean> | null = null;
    const give = (isConfirmed: boolean): void => {
      asked?.resolve(isConfirmed);
      asked = null;
      setAnswer(null);
    };
    askForConfirmationBy(() => {
      asked ??= Promise.withResolvers();
      setAnswer({ give });
      return asked.promise;
    });
    return () => give(false);
  }, []);
  return <Suspense>{answer && <ConfirmDialog onAnswer={answer.give} />}</Suspense>;
}
