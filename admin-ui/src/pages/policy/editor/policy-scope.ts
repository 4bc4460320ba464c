/** Whose rule book the page shows: the common one, or that of one organisation. */
import { createContext, useContext } from 'react';

/** Undefined: the common one; for an operator of one organisation its own. */
export const WhoseRules = createContext<string | undefined>(undefined);

export const useWhoseRules = (): { readonly organisation?: string } => {
  const organisation = useContext(WhoseRules);
  return organisation === undefined ? {} : { organisation };
};
