/** Chooses one of the gateway's named routes. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { FieldProps } from '#ui/components/fields.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { Hint } from '#ui/components/text.tsx';
import { usePolicyScope } from './policy-context.ts';

export function RouteField({ value, onChange }: FieldProps<string>) {
  const { t } = useTranslation();
  const scope = usePolicyScope();
  const { data: names, error } = useQuery(trpc.policy.routes.queryOptions(scope));
  const isUnknown = value !== '' && names?.includes(value) === false;
  return (
    <>
      <SelectField
        aria-label={t('ruleRoute.label')}
        value={value}
        onChange={onChange}
        error={isUnknown && t('ruleRoute.unknown')}
        data={[...new Set([...(value === '' ? [''] : []), ...(names ?? []), value])].map((name) => ({
          value: name,
          label: name || t('contentRule.choose'),
        }))}
      />
      <Hint w="100%">{t(names?.length === 0 ? 'ruleRoute.none' : 'ruleRoute.help')}</Hint>
      <ErrorNotice error={error} />
    </>
  );
}
