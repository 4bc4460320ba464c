/** Erases the data stored about an address, with a preview. Also lists past erasures and their proofs. */
import { Button, Checkbox, Group, Stack, Text, TextInput, Title } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { getRouteApi } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { ALL_QUERIES, invalidate, trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { saveFile } from '#ui/components/files.ts';
import { ReasonButton } from '#ui/components/form-dialog.tsx';
import { InlineForm } from '#ui/components/forms.tsx';
import { Card, PageHeader } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { StatusBadge } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { type Form, useForm } from '#ui/components/use-form.ts';

const ACTIVE_POLL_MS = 2000;

const route = getRouteApi('/people/erasure');

export function ErasurePage() {
  const { t } = useTranslation();
  const can = useCan();
  const { address = '' } = route.useSearch();
  return (
    <>
      <PageHeader title={t('erasure.title')} lead={t('erasure.text')} />
      {can('erasure.preview') && <ErasureLookup key={address} address={address} />}
      <Erasures />
    </>
  );
}

function ErasureLookup({ address }: { address: string }) {
  const { t } = useTranslation();
  // A preview must never be shown below a different address.
  const form: Form<{ address: string }> = useForm({ address }, () => preview.reset());
  const preview = useAction(() => api.erasure.preview.query(form.values));
  return (
    <Card>
      <InlineForm onSubmit={form.onSubmit(() => preview.mutate())}>
        <TextInput
          label={t('erasure.address')}
          {...form.field('address')}
          autoComplete="off"
          flex="1 1 220px"
          required
        />
        <SecondaryButton type="submit" loading={preview.isPending}>
          {t('erasure.look')}
        </SecondaryButton>
      </InlineForm>
      <ErrorNotice error={preview.error} />
      <div aria-live="polite">
        {preview.data && <ErasurePreview preview={preview.data} onDone={() => preview.mutate()} />}
      </div>
    </Card>
  );
}

function Erasures() {
  const { t } = useTranslation();
  const { data: rows = [], error } = useQuery(
    trpc.erasure.list.queryOptions(undefined, {
      refetchInterval: ({ state }) =>
        state.data?.some(({ position }) => position === null) ? ACTIVE_POLL_MS : false,
    }),
  );
  if (rows.length === 0) return <ErrorNotice error={error} />;
  return (
    <DataTable
      title={t('erasure.list')}
      name={t('erasure.list')}
      rows={rows}
      columns={[
        { label: t('erasure.pseudonym'), value: (row) => row.address },
        { label: t('erasure.when'), value: (row) => row.atMs, isTime: true },
        { label: t('erasure.who'), value: (row) => row.actor, filter: true },
        { label: t('erasure.why'), value: (row) => row.reason },
      ]}
      rowKey={(row) => `${row.address} ${row.position}`}
      rowActions={({ address, position }) =>
        position === null ? (
          <StatusBadge tone="warn">{t('erasure.underWay')}</StatusBadge>
        ) : (
          <ProofButton address={address} position={position} />
        )
      }
    />
  );
}

/** Downloads a proof of erasure (without a position, the latest) for the given address or pseudonym. */
function ProofButton({ address, position }: { address: string; position: string | null }) {
  const { t } = useTranslation();
  const can = useCan();
  const save = useAction(() => api.erasure.proof.query({ address, position }).then(saveFile));
  return (
    <>
      <ErrorNotice error={save.error} />
      {can('erasure.proof') && (
        <SecondaryButton
          size="xs"
          aria-label={t('erasure.proofOf', { address })}
          onClick={() => save.mutate()}
        >
          {t('erasure.proof')}
        </SecondaryButton>
      )}
    </>
  );
}

interface PreviewProps {
  readonly preview: Awaited<ReturnType<typeof api.erasure.preview.query>>;
  onDone(): void;
}

/** Shows what an erasure would remove, cause and leave behind. The operator confirms by typing the address. */
function ErasurePreview({ preview, onDone }: PreviewProps) {
  const { t } = useTranslation();
  const can = useCan();
  const form = useForm({ despiteWaiting: false });
  const { despiteWaiting } = form.values;
  const { address, isPossible: canErase, goes: toErase, remains, otherAddresses, waiting } = preview;
  // `silent` lists the gateways that did not respond, and so may have undelivered messages too.
  const mayHaveUndelivered = waiting.mails + waiting.silent.length > 0;
  const erase = async (reason: string): Promise<void> => {
    await api.erasure.erase.mutate({ address, confirm: address, despiteWaiting, reason });
    toast(t('erasure.done', { address }));
    await invalidate(...ALL_QUERIES); // Almost any list may have contained the erased data.
  };
  return (
    <Stack gap="sm">
      {!canErase && <Notice tone="calm">{t('erasure.nothing', { address })}</Notice>}
      {preview.hasStatement && (
        <Group>
          <Text size="sm">{t('erasure.before')}</Text>
          <ProofButton address={address} position={null} />
        </Group>
      )}
      <BulletList
        title={t('erasure.goesTitle')}
        lines={[
          ...toErase.map(({ kind, count }) => `${t(`erasure.goes.${kind}`)}: ${count}`),
          ...(preview.events > 0 ? [`${t('erasure.events')}: ${preview.events}`] : []),
          ...(preview.hasTraces ? [t('erasure.traces')] : []),
        ]}
      />
      <BulletList title={t('erasure.aliasesTitle')} lines={preview.aliases} />
      <BulletList title={t('erasure.namesTitle')} lines={preview.names} />
      <BulletList
        title={t('erasure.followsTitle')}
        lines={preview.follows.map((consequence) => t(`erasure.follows.${consequence}`))}
      />
      <BulletList
        title={t('erasure.remainsTitle')}
        lines={remains.map(({ kind, count, names }) =>
          t(`erasure.remains.${kind}`, { number: count, names: names.join(', ') }),
        )}
      />
      <BulletList title={t('erasure.othersTitle')} lines={otherAddresses} />
      {canErase && can('erasure.erase') && (
        <Group>
          <ReasonButton
            button={<Button color="red.9">{t('erasure.begin')}</Button>}
            title={t('erasure.title')}
            explanation={t('erasure.sure', { address })}
            action={t('erasure.action')}
            dangerous
            confirmationText={address}
            blocked={mayHaveUndelivered && !despiteWaiting}
            onConfirm={erase}
            onDone={onDone}
          >
            {mayHaveUndelivered && (
              <Checkbox label={t('erasure.despite')} {...form.checkbox('despiteWaiting')} />
            )}
          </ReasonButton>
        </Group>
      )}
    </Stack>
  );
}

function BulletList({ title, lines }: { title: string; lines: readonly string[] }) {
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
