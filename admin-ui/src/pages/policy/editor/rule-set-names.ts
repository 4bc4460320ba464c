/** The names defined by the rule set being edited, for the condition fields that refer to them. */
import { createContext, useContext } from 'react';
import type { RuleSet } from '../../../api/types.ts';

const RuleSetNames = createContext<Pick<RuleSet, 'lists' | 'days'>>({});

export const RuleSetNamesProvider = RuleSetNames.Provider;

export const useListNames = (): string[] =>
  Object.keys(useContext(RuleSetNames).lists ?? {}).map((name) => `list:${name}`);

export const useDayNames = (): string[] => Object.keys(useContext(RuleSetNames).days ?? {});
