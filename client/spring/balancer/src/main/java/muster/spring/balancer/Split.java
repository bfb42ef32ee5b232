package muster.spring.balancer;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The candidates of a {@link Selection}, in the groups that share its calls. A call first gets a group, so that no
 * zone, load or evidence moves it to another version. The balancer's lock guards it.
 */
final class Split {
  /** The share is in hundredths of a percent. `listed` has the members, sorted by id. */
  record Group(String name, int share, List<InstanceState> listed, Selection selection) {}

  private final List<Group> groups = new ArrayList<>();
  private final Owners<Group> owners;

  /** Each candidate has a share. The groups go on with their turns of `earlier`, which may be null. */
  Split(Selection whole, List<InstanceState> candidates, Split earlier) {
    Map<String, List<InstanceState>> byName = new TreeMap<>();
    candidates.forEach(one -> byName.computeIfAbsent(one.endpoint.share().group(), any -> new ArrayList<>()).add(one));
    byName.forEach((name, members) -> {
      Selection kept = earlier == null ? null : earlier.selectionOf(name);
      int share = members.get(0).endpoint.share().hundredths();
      groups.add(new Group(name, share, members, kept == null ? whole.newGroup() : kept));
    });
    owners = new Owners<>(groups, Group::name, Group::share);
  }

  /** As {@link Selection#refresh}. */
  void refresh(long version, String zone, long now) {
    groups.forEach(group -> group.selection.refresh(group.listed, version, zone, now));
  }

  /** The group at this part, from 0 to below 1, of the shares of those that have a usable instance. */
  Selection at(double part, Pool usable) {
    List<Group> open = groups.stream().filter(hasOneOf(usable)).toList();
    double point = part * open.stream().mapToInt(Group::share).sum();
    int sum = 0;
    for (Group group : open) {
      sum += group.share;
      if (sum > point) {
        return group.selection;
      }
    }
    return open.get(open.size() - 1).selection;
  }

  /** The group that has the keys of this slot. */
  Selection ownerOf(int slot, Pool usable) {
    return owners.usableOwner(slot, hasOneOf(usable)).selection;
  }

  private static Predicate<Group> hasOneOf(Pool usable) {
    return group -> group.listed.stream().anyMatch(usable::contains);
  }

  private Selection selectionOf(String name) {
    return groups.stream().filter(group -> group.name.equals(name)).map(Group::selection).findAny().orElse(null);
  }
}
