/** Creates an API token with a name, scope and lifetime, and shows it once. */

import { Button, Stack, TagsInput, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import { NumberField, RadioGroupField } from '#ui/components/fields.tsx';
import { FormDialog } from '#ui/components/form-dialog.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { OrganisationSelect } from '#ui/components/organisation-select.tsx';
import { RevealedSecret } from '#ui/components/revealed-secret.tsx';
import { type Form, useForm } from '#ui/components/use-form.ts';

const DEFAULT_DAYS = 90;
const SUGGESTIONS_MAX = 30;

interface TokenOptions {
  readonly name: string;
  readonly kind: 'read' | 'metrics' | 'all' | 'chosen';
  readonly chosen: string[];
  readonly days: number;
  readonly organisation: string;
}

export function CreateTokenDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm<TokenOptions>({
    name: '',
    kind: 'read',
    chosen: [],
    days: DEFAULT_DAYS,
    organisation: '',
  });
  const { name, kind, chosen, days, organisation } = form.values;
  const scope = kind === 'chosen' ? chosen : [kind];
  return (
    <FormDialog
      title={t('tokens.make')}
      blocked={name === '' || scope.length === 0}
      onClose={onClose}
      onSubmit={() =>
        api.tokens.make.mutate({ name, scope, days, ...(organisation !== '' && { organisation }) })
      }
      invalidates={[trpc.tokens.list]}
      renderResult={({ id, token }) => (
        <Stack>
          <Notice tone="calm" title={t('tokens.onceTitle', { id })}>
            {t('tokens.onceText')}
          </Notice>
          <RevealedSecret secret={token} />
          <Button onClick={onClose}>{t('close')}</Button>
        </Stack>
      )}
    >
      <TokenFields form={form} />
    </FormDialog>
  );
}

function TokenFields({ form }: { form: Form<TokenOptions> }) {
  const { t } = useTranslation();
  const { data: scopes = [] } = useQuery(trpc.tokens.scopes.queryOptions());
  const kinds = ['read', ...(scopes.includes('metrics') ? ['metrics'] : []), 'chosen', 'all'];
  return (
    <>
      <TextInput
        label={t('tokens.name')}
        description={t('tokens.nameHelp')}
        {...form.parsed('name', (text) => text.trim().toLowerCase())}
        required
        data-autofocus
      />
      <RadioGroupField
        label={t('tokens.scope')}
        description={t('tokens.scopeHelp')}
        {...form.field('kind')}
        choices={Object.fromEntries(kinds.map((kind) => [kind, t(`tokens.kind.${kind}`)]))}
      />
      {form.values.kind === 'chosen' && (
        <TagsInput
          label={t('tokens.chosen')}
          description={t('tokens.chosenHelp')}
          data={scopes}
          limit={SUGGESTIONS_MAX}
          {...form.field('chosen')}
        />
      )}
      <NumberField
        label={t('tokens.days')}
        {...INPUTS.tokens.make.days}
        hideControls
        {...form.field('days')}
      />
      <OrganisationSelect
        label={t('organisation.sees')}
        emptyLabel={t('organisation.seesAll')}
        {...form.field('organisation')}
      />
    </>
  );
}
