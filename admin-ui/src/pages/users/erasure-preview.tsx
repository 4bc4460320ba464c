/** What an erasure would take, cause and leave; and its confirmation, by typing the address. */
import { Button, Checkbox, Group, Stack, Text, Title } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { ALL_QUERIES, invalidate } from '../../api/query-client.ts';
import { useCan } from '../../auth/use-session.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { Notice } from '../../components/notice.tsx';
import { toast } from '../../components/toast.tsx';
import { useForm } from '../../components/use-form.ts';

interface PreviewProps {
  readonly preview: Awaited<ReturnType<typeof api.erasure.preview.query>>;
  onDone(): void;
}

export function ErasurePreview({ preview, onDone }: PreviewProps) {
  const { t } = useTranslation();
  const can = useCan();
  const [confirming, setConfirming] = useState(false);
  const form = useForm({ despiteWaiting: false });
  const { despiteWaiting } = form.values;
  const { address, isPossible, goes, follows, remains, otherAddresses, waiting } = preview;
  const mayWait = waiting.mails + waiting.silent.length > 0;
  const erase = async (reason: string): Promise<void> => {
    await api.erasure.erase.mutate({ address, confirm: address, despiteWaiting, reason });
    toast(t('erasure.done', { address }));
    await invalidate(ALL_QUERIES); // Nearly every list may have had something of it.
  };
  return (
    <Stack gap="sm">
      {!isPossible && <Notice tone="calm">{t('erasure.nothing', { address })}</Notice>}
      <Points
        title={t('erasure.goesTitle')}
        lines={goes.map(({ kind, count }) => `${t(`erasure.goes.${kind}`)}: ${count}`)}
      />
      <Points title={t('erasure.followsTitle')} lines={follows.map((one) => t(`erasure.follows.${one}`))} />
      <Points
        title={t('erasure.remainsTitle')}
        lines={remains.map(({ kind, count, names }) =>
          t(`erasure.remains.${kind}`, { number: count, names: names.join(', ') }),
        )}
      />
      <Points title={t('erasure.othersTitle')} lines={otherAddresses} />
      {isPossible && can('erasure.erase') && (
        <Group>
          <Button color="red.9" onClick={() => setConfirming(true)}>
            {t('erasure.begin')}
          </Button>
        </Group>
      )}
      <ReasonDialog
        opened={confirming}
        title={t('erasure.title')}
        explanation={t('erasure.sure', { address })}
        action={t('erasure.action')}
        dangerous
        word={address}
        blocked={mayWait && !despiteWaiting}
        onClose={() => setConfirming(false)}
        onConfirm={erase}
        onDone={onDone}
      >
        {mayWait && <Checkbox label={t('erasure.despite')} {...form.checkbox('despiteWaiting')} />}
      </ReasonDialog>
    </Stack>
  );
}

function Points({ title, lines }: { title: string; lines: readonly string[] }) {
  if (lines.length === 0) return null;
  return (
    <div>
      <Title order={3} size="sm">
        {title}
      </Title>
      <Text component="ul" size="sm" className="sg-long" my={4} pl="lg">
        {lines.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </Text>
    </div>
  );
}
