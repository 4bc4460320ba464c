/** Reveals the current or an earlier PDF password after asking for a reason, which is recorded. */

import { Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { PdfPairRow } from '#ui/api/types.ts';
import { Dialog } from '#ui/components/dialog.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDate } from '#ui/components/format.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { RevealedSecret } from '#ui/components/revealed-secret.tsx';
import { SelectField } from '#ui/components/select-field.tsx';

export function RevealPasswordDialog({ row, onClose }: { row: PdfPairRow | null; onClose(): void }) {
  const { t } = useTranslation();
  const [passwordNumber, setPasswordNumber] = useState('');
  const [password, setPassword] = useState<string | null>(null);
  const { sender = '', recipient = '' } = row ?? {};
  const query = useQuery(trpc.pdf.pair.queryOptions({ sender, recipient }, { enabled: row !== null }));
  const history = query.data?.history ?? [];
  const selectedNumber = passwordNumber === '' ? String(history[0]?.number ?? '') : passwordNumber;
  const passwordOptions = history.map(({ number, sinceMs, untilMs }, index) => {
    const isCurrent = index === 0 && untilMs === null;
    return {
      value: String(number),
      label: `${t(isCurrent ? 'pdf.current' : 'pdf.earlier')}, ${formatDate(sinceMs)}`,
    };
  });
  const show = async (reason: string): Promise<void> => {
    const revealed = await api.pdf.show.mutate({ sender, recipient, number: Number(selectedNumber), reason });
    setPassword(revealed.password);
  };
  const close = (): void => {
    setPasswordNumber('');
    setPassword(null);
    onClose();
  };
  return (
    <>
      <ReasonDialog
        opened={row !== null && password === null}
        title={t('pdf.action.show')}
        explanation={t('pdf.explain.show', { recipient })}
        blocked={selectedNumber === ''}
        onClose={() => {
          // The dialog also closes after a successful confirmation, in which case the password must stay visible.
          setPassword((current) => {
            if (current === null) close();
            return current;
          });
        }}
        onConfirm={show}
      >
        <SelectField
          label={t('pdf.which')}
          value={selectedNumber}
          onChange={setPasswordNumber}
          data={passwordOptions}
        />
      </ReasonDialog>
      <Dialog opened={password !== null} onClose={close} title={t('pdf.passwordOf', { recipient })}>
        <Stack>
          <Notice tone="calm">{t('pdf.shownText')}</Notice>
          <RevealedSecret secret={password ?? ''} />
        </Stack>
      </Dialog>
    </>
  );
}
