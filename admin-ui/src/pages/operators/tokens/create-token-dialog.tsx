/** A new token: its name, what it may do and for how long; then the token, once. */
import { Button, Group, Stack, TagsInput, TextInput } from '@mantine/core';
import { useMutation, useQuery } from '@tanstack/react-query';
import { type FormEvent, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { invalidate } from '../../../api/query-client.ts';
import { Dialog } from '../../../components/dialog.tsx';
import { ErrorNotice, Notice } from '../../../components/notice.tsx';
import { NumberField } from '../../../components/number-field.tsx';
import { OrganisationChoice } from '../../../components/organisation-choice.tsx';
import { RadioChoice } from '../../../components/radio-choice.tsx';
import { ShownPassword } from '../../../components/shown-password.tsx';

const DAYS_USUAL = 90;
const DAYS_MAX = 366; // As the gateway has it.
const SUGGESTIONS_MAX = 30;

interface Wish {
  readonly name: string;
  readonly kind: 'read' | 'metrics' | 'all' | 'chosen';
  readonly chosen: string[];
  readonly days: number;
  readonly organisation: string;
}

export function MakeTokenDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const [wish, setWish] = useState<Wish>({
    name: '',
    kind: 'read',
    chosen: [],
    days: DAYS_USUAL,
    organisation: '',
  });
  const { name, kind, chosen, days, organisation } = wish;
  const scope = kind === 'chosen' ? chosen : [kind];
  const make = useMutation({
    mutationFn: () =>
      api.tokens.make.mutate({ name, scope, days, ...(organisation !== '' && { organisation }) }),
    onSuccess: () => invalidate(['tokens']),
    gcTime: 0, // The token leaves the browser's memory with the dialog.
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    make.mutate();
  };
  return (
    <Dialog opened onClose={onClose} title={t('tokens.make')}>
      {make.data ? (
        <Stack>
          <Notice tone="calm" title={t('tokens.onceTitle', { id: make.data.id })}>
            {t('tokens.onceText')}
          </Notice>
          <ShownPassword password={make.data.token} />
          <Button onClick={onClose}>{t('close')}</Button>
        </Stack>
      ) : (
        <form onSubmit={submit}>
          <Stack>
            <WishFields wish={wish} onChange={(change) => setWish({ ...wish, ...change })} />
            <ErrorNotice error={make.error} />
            <Group justify="flex-end">
              <Button variant="default" onClick={onClose}>
                {t('cancel')}
              </Button>
              <Button type="submit" loading={make.isPending} disabled={name === '' || scope.length === 0}>
                {t('tokens.make')}
              </Button>
            </Group>
          </Stack>
        </form>
      )}
    </Dialog>
  );
}

function WishFields({ wish, onChange }: { wish: Wish; onChange(change: Partial<Wish>): void }) {
  const { t } = useTranslation();
  const { data: words = [] } = useQuery({
    queryKey: ['token-scopes'],
    queryFn: () => api.tokens.scopes.query(),
  });
  const kinds = ['read', ...(words.includes('metrics') ? ['metrics'] : []), 'chosen', 'all'];
  return (
    <>
      <TextInput
        label={t('tokens.name')}
        description={t('tokens.nameHelp')}
        value={wish.name}
        onChange={(event) => onChange({ name: event.currentTarget.value.trim().toLowerCase() })}
        required
        data-autofocus
      />
      <RadioChoice
        label={t('tokens.scope')}
        description={t('tokens.scopeHelp')}
        value={wish.kind}
        choices={
          Object.fromEntries(kinds.map((kind) => [kind, t(`tokens.kind.${kind}`)])) as Record<
            Wish['kind'],
            string
          >
        }
        onChange={(kind) => onChange({ kind })}
      />
      {wish.kind === 'chosen' && (
        <TagsInput
          label={t('tokens.chosen')}
          description={t('tokens.chosenHelp')}
          data={words}
          limit={SUGGESTIONS_MAX}
          value={wish.chosen}
          onChange={(chosen) => onChange({ chosen })}
        />
      )}
      <NumberField
        label={t('tokens.days')}
        min={1}
        max={DAYS_MAX}
        hideControls
        value={wish.days}
        onChange={(days) => onChange({ days })}
      />
      <OrganisationChoice
        label={t('organisation.sees')}
        none={t('organisation.seesAll')}
        value={wish.organisation}
        onChange={(organisation) => onChange({ organisation })}
      />
    </>
  );
}
