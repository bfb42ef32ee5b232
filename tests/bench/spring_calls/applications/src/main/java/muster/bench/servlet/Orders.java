package muster.bench.servlet;

import org.springframework.cloud.openfeign.FeignClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;

@FeignClient("orders")
interface Orders {
  @GetMapping("/orders/{id}")
  String get(@PathVariable("id") long id);

  @PostMapping("/orders/{id}")
  String post(@PathVariable("id") long id, @RequestBody String order);
}
