/** A new token: its name, what it may do and for how long; then the token, once. */
import { Button, Stack, TagsInput, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { FormDialog } from '../../../components/form-dialog.tsx';
import { Notice } from '../../../components/notice.tsx';
import { NumberField } from '../../../components/number-field.tsx';
import { OrganisationSelect } from '../../../components/organisation-choice.tsx';
import { RadioGroupField } from '../../../components/radio-choice.tsx';
import { RevealedSecret } from '../../../components/shown-password.tsx';
import type { Form } from '../../../components/use-form.ts';
import { useForm } from '../../../components/use-form.ts';

const DEFAULT_DAYS = 90;
const DAYS_MAX = 366; // As the gateway has it.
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
      invalidates={[['tokens']]}
      renderResult={({ id, token }) => (
        <Stack>
          <Notice tone="calm" title={t('tokens.onceTitle', { id })}>
            {t('tokens.onceText')}
          </Notice>
          <RevealedSecret password={token} />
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
          data={words}
          limit={SUGGESTIONS_MAX}
          {...form.field('chosen')}
        />
      )}
      <NumberField label={t('tokens.days')} min={1} max={DAYS_MAX} hideControls {...form.field('days')} />
      <OrganisationSelect
        label={t('organisation.sees')}
        none={t('organisation.seesAll')}
        {...form.field('organisation')}
      />
    </>
  );
}
