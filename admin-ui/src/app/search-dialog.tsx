/** The global search: a combobox in a dialog. The focus stays in the field while the arrow keys select a result. */

import { Loader, TextInput } from '@mantine/core';
import { IconSearch } from '@tabler/icons-react';
import { useNavigate } from '@tanstack/react-router';
import { type KeyboardEvent, useEffect, useId, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { Dialog } from '#ui/components/dialog.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { Caption } from '#ui/components/text.tsx';
import type { SearchResult } from './search-group.ts';
import { useSearchResults } from './search-results.ts';
import './search.css';

const SEARCH_CHARS_MAX = 200;

const optionKey = (group: string, { label, link }: SearchResult): string =>
  JSON.stringify([group, label, link]);

export default function SearchDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const id = useId();
  const navigate = useNavigate();
  const [text, setText] = useState('');
  // Not an index, because results that arrive later must not move the selection.
  const [selectedKey, setSelectedKey] = useState('');
  const search = text.trim();
  const { groups, failed, isLoading } = useSearchResults(search);
  const options = groups.flatMap(({ name, results }) =>
    results.map((result) => ({ result, key: optionKey(name, result) })),
  );
  const indexOf = (key: string): number => options.findIndex((option) => option.key === key);
  const selectedIndex = Math.max(0, indexOf(selectedKey));
  useEffect(() => {
    document.getElementById(`${id}-${selectedIndex}`)?.scrollIntoView({ block: 'nearest' });
  }, [id, selectedIndex]);

  const open = ({ link }: SearchResult): void => {
    onClose();
    // Like Help, the manual opens in another tab, so that a form keeps its input.
    if (typeof link === 'string') window.open(link, '_blank', 'noopener');
    else void navigate(link);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1, Enter: 0 }[event.key];
    const option = step === undefined ? undefined : options.at((selectedIndex + step) % options.length);
    if (!option || event.nativeEvent.isComposing) return;
    event.preventDefault();
    if (step === 0) open(option.result);
    else setSelectedKey(option.key);
  };
  const getStatusText = (): string => {
    if (search === '') return t('globalSearch.hint');
    return isLoading ? t('globalSearch.searching') : t('globalSearch.count', { count: options.length });
  };
  const renderOption = (group: string, result: SearchResult) => {
    const index = indexOf(optionKey(group, result));
    return (
      // biome-ignore lint/a11y/useKeyWithClickEvents lint/a11y/useFocusableInteractive: the combobox has the focus and handles the keys.
      <div
        key={index}
        id={`${id}-${index}`}
        role="option"
        aria-selected={index === selectedIndex}
        onClick={() => open(result)}
      >
        <span>{result.label}</span> <small>{result.detail}</small>
      </div>
    );
  };

  return (
    <Dialog opened title={t('nav.search')} size="lg" onClose={onClose}>
      <div className="sg-search">
        <TextInput
          data-autofocus
          role="combobox"
          aria-label={t('globalSearch.label')}
          aria-autocomplete="list"
          aria-expanded={options.length > 0}
          aria-controls={id}
          aria-activedescendant={options.length > 0 ? `${id}-${selectedIndex}` : undefined}
          autoComplete="off"
          spellCheck={false}
          maxLength={SEARCH_CHARS_MAX}
          placeholder={t('globalSearch.label')}
          leftSection={<IconSearch size={16} aria-hidden />}
          rightSection={isLoading && <Loader size="xs" aria-hidden />}
          value={text}
          onChange={({ currentTarget }) => {
            setText(currentTarget.value);
            setSelectedKey('');
          }}
          onKeyDown={onKeyDown}
        />
        {failed.length > 0 && (
          <Notice tone="warn">
            {t('globalSearch.failed', {
              groups: failed.map((name) => t(`globalSearch.group.${name}`)).join(', '),
            })}
          </Notice>
        )}
        <div
          id={id}
          role="listbox"
          aria-label={t('globalSearch.results')}
          hidden={options.length === 0}
          tabIndex={-1}
        >
          {groups.map(({ name, results }) => (
            // biome-ignore lint/a11y/useSemanticElements: a listbox cannot contain a fieldset.
            <div key={name} role="group" aria-labelledby={id + name}>
              <div id={id + name} role="presentation">
                {t(`globalSearch.group.${name}`)}
              </div>
              {results.map((result) => renderOption(name, result))}
            </div>
          ))}
        </div>
        <Caption role="status">{getStatusText()}</Caption>
      </div>
    </Dialog>
  );
}
