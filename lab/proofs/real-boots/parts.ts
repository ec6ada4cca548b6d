/** The parts of the `real-boots` proof. `rollback` continues on the node of `reboot`, so it runs that part too. */
export const realBootParts = ['reboot', 'rollback', 'power-cut'] as const;
