/** Selects keys by kind, or one owner or key, as the `hsm` commands do. */

import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { TextField } from '#ui/components/fields.tsx';
import { SelectField } from '#ui/components/select-field.tsx';

const GROUPS = ['authorities', 'signing', 'decryption', 'dkim', 'openpgp', 'imported', 'all', 'one'];

/** `initial` is a group or a name. `selector` is empty until a name is entered. */
export function useKeySelection(initial = 'authorities') {
  const { t } = useTranslation();
  const isGroup = GROUPS.includes(initial);
  const [group, setGroup] = useState(isGroup ? initial : 'one');
  const [name, setName] = useState(isGroup ? '' : initial);
  const fields = (
    <>
      <SelectField
        label={t('residentKeys.which')}
        data={GROUPS.map((value) => ({ value, label: t(`residentKeys.${value}`) }))}
        value={group}
        onChange={setGroup}
      />
      {group === 'one' && <TextField label={t('residentKeys.name')} value={name} onChange={setName} />}
    </>
  );
  return { selector: group === 'one' ? name.trim() : group, fields };
}
