/**
 * The addresses that a certificate or key is assigned to besides its own, and how subaddress tags are treated. In the API, the scope
 * is `reach` and the tag separator is `mark`.
 */

import { Group, List, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { CERTIFICATE_QUERIES } from '#ui/api/queries.ts';
import type { CertificateDetail } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton, SubtleButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Card } from '#ui/components/layout.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { useCanChangeCertificate } from '../use-can-change-certificate.ts';

type TagSetting = CertificateDetail['reach']['tags'][number];

const SEPARATORS = INPUTS.certificates.chooseTagMark.mark;

type ScopeEdit = { kind: 'assign' } | { kind: 'unassign'; to: string } | ({ kind: 'tags' } & TagSetting);

export function ScopeCard({ certificate }: { certificate: CertificateDetail }) {
  const { t } = useTranslation();
  const can = useCan();
  const [edit, setEdit] = useState<ScopeEdit | null>(null);
  const { assignedTo, tags } = certificate.reach;
  const canAssign =
    useCanChangeCertificate()(certificate.kind) &&
    can('certificates.assign') &&
    certificate.kind !== 'authority';
  return (
    <Card title={t('reach.title')} align="flex-start">
      {assignedTo.length === 0 && certificate.kind === 'partner' && (
        <BodyText>{t(certificate.addresses.length === 0 ? 'reach.nobody' : 'reach.named')}</BodyText>
      )}
      <List size="sm" listStyleType="none">
        {assignedTo.map((to) => (
          <List.Item key={to}>
            <Group gap="xs">
              {t('reach.assigned', { to })}
              {canAssign && (
                <SubtleButton onClick={() => setEdit({ kind: 'unassign', to })}>
                  {t('reach.unassign')}
                </SubtleButton>
              )}
            </Group>
          </List.Item>
        ))}
        {tags.map((domainTags) => (
          <List.Item key={domainTags.domain}>
            <Group gap="xs">
              {t(domainTags.mark === 'none' ? 'reach.noTags' : 'reach.tags', domainTags)}
              {can('certificates.chooseTagMark') && (
                <SubtleButton onClick={() => setEdit({ kind: 'tags', ...domainTags })}>
                  {t('reach.change')}
                </SubtleButton>
              )}
            </Group>
          </List.Item>
        ))}
      </List>
      {canAssign && (
        <SecondaryButton onClick={() => setEdit({ kind: 'assign' })}>{t('reach.assign')}</SecondaryButton>
      )}
      {edit && <ScopeDialog certificate={certificate} edit={edit} onClose={() => setEdit(null)} />}
    </Card>
  );
}

interface ScopeDialogProps {
  certificate: CertificateDetail;
  edit: ScopeEdit;
  onClose(): void;
}

function ScopeDialog({ certificate: { id, kind }, edit, onClose }: ScopeDialogProps) {
  const { t } = useTranslation();
  const form = useForm({ to: '', mark: edit.kind === 'tags' ? edit.mark : '+' });
  const { to, mark: separator } = form.values;
  const save = async (reason: string): Promise<void> => {
    if (edit.kind === 'assign') await api.certificates.assign.mutate({ id, to: to.trim(), reason });
    if (edit.kind === 'unassign') await api.certificates.unassign.mutate({ id, to: edit.to, reason });
    if (edit.kind === 'tags')
      await api.certificates.chooseTagMark.mutate({ domain: edit.domain, mark: separator, reason });
  };
  const explanationKey = kind === 'own' && edit.kind !== 'tags' ? (`${edit.kind}Own` as const) : edit.kind;
  return (
    <ReasonDialog
      needsReason={edit.kind !== 'tags'}
      title={t(`reach.${edit.kind === 'tags' ? 'change' : edit.kind}`)}
      explanation={t(`reach.explained.${explanationKey}`)}
      action={t('reach.save')}
      blocked={edit.kind === 'assign' && to.trim() === ''}
      onClose={onClose}
      onConfirm={save}
      success={t('reach.done')}
      invalidates={CERTIFICATE_QUERIES}
    >
      {edit.kind === 'assign' && <TextInput label={t('reach.to')} {...form.field('to')} required />}
      {edit.kind === 'tags' && (
        <SelectField
          label={edit.domain}
          {...form.field('mark')}
          data={SEPARATORS.map((value) => ({ value, label: t(`reach.mark.${value}`) }))}
        />
      )}
    </ReasonDialog>
  );
}
