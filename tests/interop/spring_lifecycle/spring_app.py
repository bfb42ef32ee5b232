"""Runs the application in app/."""
from spring_program import Program


class App(Program):
    """Its `with` block begins when the port is open and the runner is warming up."""
    main_class, greeting = "muster.interop.App", "Warming up at port"

    def order(self, line):
        """Returns when the application has obeyed. App.java has the orders."""
        obeyed = self.log().count("Obeyed\n")
        self.process.stdin.write(f"{line}\n".encode())
        self.wait_for_log(rf"(?s)\A(?>.*?Obeyed\n){{{obeyed + 1}}}")
