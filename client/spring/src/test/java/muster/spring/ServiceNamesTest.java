package muster.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** When the name of a service stays although a node lacks it. The tests move the clock themselves. */
class ServiceNamesTest {
  private final ServiceNames names = new ServiceNames();

  @Test
  void namesThatDoubtfulNodesLackStayForOneLease() {
    names.restore(List.of("orders", "shop"), 0);
    assertThat(names.accept(List.of("new"), true, 0)).isTrue();
    assertThat(names.accept(List.of("new", "shop"), false, ServiceNames.PRESERVE_NS - 1)).isFalse();
    assertThat(names.list()).containsExactly("new", "orders", "shop");
    names.accept(List.of("new", "shop"), true, ServiceNames.PRESERVE_NS);
    assertThat(names.list()).containsExactly("new", "shop");
    names.accept(List.of(), false, ServiceNames.PRESERVE_NS);
    assertThat(names.list()).isEmpty();
  }

  @Test
  void filesThatAreReadLateCountOnlyAfterDoubtfulLists() {
    names.accept(List.of("new"), false, 0);
    names.restore(List.of("gone"), 0);
    names.accept(List.of("new"), true, 0);
    names.restore(List.of("lost"), 0);
    names.accept(List.of("new"), false, 1);
    assertThat(names.list()).containsExactly("lost", "new");
  }

  @Test
  void filesStillCountAfterTheSecondListOfRefillingNodes() {
    names.accept(List.of(), true, 0);
    names.accept(List.of("new"), false, 1);
    names.restore(List.of("lost"), 2);
    assertThat(names.list()).containsExactly("lost", "new");
  }
}
