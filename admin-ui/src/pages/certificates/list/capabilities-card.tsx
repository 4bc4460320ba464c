/** The capabilities of a partner's mail client and the algorithms chosen as a result. An operator can override them. */
import { DataList } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CERTIFICATE_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { CertificateDetail } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonButton } from '#ui/components/form-dialog.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { Card } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { DataListEntry } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';

type Capabilities = CertificateDetail['abilities'][number];
type Profile = Capabilities['profile'];

const PROFILES: readonly Profile[] = [
  'automatic',
  'strong',
  'compatible',
  'post-quantum',
  'energy-market',
  'energy-market-cbc',
];

const BY_RULES = 'rules';
const SIGN_FORMS = [BY_RULES, 'clear', 'opaque'] as const;
const HEADER_MODES = [BY_RULES, 'hidden'] as const;

export function CapabilitiesCard({ capabilities }: { capabilities: Capabilities }) {
  const { t } = useTranslation();
  const can = useCan();
  const { content: cipher } = capabilities;
  const renderItem = (label: string, value: string) => (
    <DataListEntry label={t(`abilities.${label}`)}>{value}</DataListEntry>
  );
  const announced =
    capabilities.announcedAtMs === null
      ? t('abilities.nothing')
      : `${capabilities.announced.join(', ')} (${formatDateTime(capabilities.announcedAtMs)})`;
  return (
    <Card title={t('abilities.title', { address: capabilities.address })} align="flex-start">
      <DataList labelWidth={160}>
        {renderItem('content', cipher)}
        {renderItem(
          'keyTransport',
          t(`keyTransport.${capabilities.keyTransport}`, capabilities.keyTransport),
        )}
        {renderItem('signature', t(`rsaPadding.${capabilities.signature}`))}
        {renderItem('announced', announced)}
        {renderItem('profile', t(`profile.${capabilities.profile}.name`, capabilities.profile))}
        {renderItem('signForm', t(`mailForm.${capabilities.form.signForm ?? BY_RULES}`))}
        {renderItem('headers', t(`mailForm.${capabilities.form.headers ?? BY_RULES}`))}
      </DataList>
      {cipher.endsWith('-GCM') && !capabilities.announced.includes(cipher) && (
        <CipherWarning target={capabilities.address} cipher={cipher} />
      )}
      {can('certificates.chooseProfile') && <ChooseProfileButton capabilities={capabilities} />}
    </Card>
  );
}

function CipherWarning({ target, cipher }: { target: string; cipher: string }) {
  const { t } = useTranslation();
  const title = target.includes('@')
    ? t('abilities.unannounced', { address: target, cipher })
    : t('abilities.requiredOfDomain', { domain: target, cipher });
  return (
    <Notice tone="warn" title={title}>
      {t('abilities.blankMessages')}
    </Notice>
  );
}

function ProfileWarning({ target, profile }: { target: string; profile: Profile }) {
  const { data } = useQuery(trpc.certificates.checkProfile.queryOptions({ address: target, profile }));
  return data?.unannouncedCipher ? <CipherWarning target={target} cipher={data.unannouncedCipher} /> : null;
}

function ChooseProfileButton({ capabilities }: { capabilities: Capabilities }) {
  const { t } = useTranslation();
  const { address, form: current } = capabilities;
  const domain = address.slice(address.lastIndexOf('@') + 1);
  const form = useForm({
    target: address,
    profile: capabilities.profile as Profile,
    signForm: (current.signForm ?? BY_RULES) as (typeof SIGN_FORMS)[number],
    headers: (current.headers ?? BY_RULES) as (typeof HEADER_MODES)[number],
  });
  const { target, profile, signForm, headers } = form.values;
  return (
    <ReasonButton
      needsReason={false}
      button={<SecondaryButton>{t('abilities.choose')}</SecondaryButton>}
      title={t('abilities.choose')}
      explanation={t(`profile.${profile}.text`, '')}
      action={t('abilities.save')}
      onConfirm={(reason) =>
        api.certificates.chooseProfile.mutate({ address: target, profile, signForm, headers, reason })
      }
      success={t('abilities.chosen', { address: target })}
      invalidates={CERTIFICATE_QUERIES}
    >
      <SelectField
        label={t('abilities.target')}
        {...form.field('target')}
        data={[
          { value: address, label: t('abilities.one', { address }) },
          { value: domain, label: t('abilities.domain', { domain }) },
        ]}
      />
      <SelectField
        label={t('abilities.profile')}
        {...form.field('profile')}
        data={[...new Set([...PROFILES, capabilities.profile])].map((value) => ({
          value,
          label: t(`profile.${value}.name`, value),
        }))}
      />
      <ProfileWarning target={target} profile={profile} />
      <SelectField
        label={t('abilities.signForm')}
        {...form.field('signForm')}
        data={SIGN_FORMS.map((value) => ({ value, label: t(`mailForm.${value}`) }))}
      />
      <SelectField
        label={t('abilities.headers')}
        {...form.field('headers')}
        data={HEADER_MODES.map((value) => ({ value, label: t(`mailForm.${value}`) }))}
      />
    </ReasonButton>
  );
}
