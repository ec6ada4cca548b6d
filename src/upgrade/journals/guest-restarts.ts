/** The plans of 0.1.0 do not say which guests a migration restarts, except by its method. */
import type { Plan } from '../../model/plan/plan.ts';

export function markRestartedGuests(plan: Plan): Plan {
  const nodePlans = plan.nodePlans.map((nodePlan) => ({
    ...nodePlan,
    guests: nodePlan.guests.map((guest) => (guest.method.startsWith('restart-') ? { ...guest, restarts: true as const } : guest)),
  }));
  return { ...plan, nodePlans };
}
