use eureka_client::{BaseConfig, EurekaClient, Method, PortData};
use std::io::{stdin, BufRead, BufReader, Write};
use std::net::TcpListener;

fn serve(listener: TcpListener, port: String) {
    for mut stream in listener.incoming().flatten() {
        // The body of each request is `null`. Closing before it is read would reset the connection.
        let mut request = BufReader::new(&stream);
        let mut read = Vec::new();
        while !read.ends_with(b"\r\n\r\nnull") && request.read_until(b'l', &mut read).unwrap_or(0) > 0 {}
        let _ = write!(stream, "HTTP/1.0 200 OK\r\n\r\n{port}");
    }
}

fn main() {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let port: u16 = args[2].parse().unwrap();
    let listener = TcpListener::bind(("127.0.0.1", port)).unwrap();
    std::thread::spawn(move || serve(listener, port.to_string()));

    let mut config = BaseConfig::default();
    config.eureka.host = "127.0.0.1".into();
    config.eureka.port = args[0].rsplit(':').next().unwrap().trim_end_matches("/eureka").parse().unwrap();
    config.instance.app = args[1].clone();
    config.instance.host_name = format!("instance-{port}"); // also the id; calls go to the address, 127.0.0.1
    config.instance.port = Some(PortData::new(port, true));
    let client = EurekaClient::new(config);
    client.start();
    println!(r#"{{"id": {port}, "can": ["call", "cancel"]}}"#);
    for line in stdin().lines() {
        let app = line.unwrap().trim_start_matches("call ").to_uppercase();
        let response = client.make_request(&app, "/", Method::POST, &(), Default::default());
        println!(r#"{{"result": {}}}"#, response.map_or("null".into(), |mut body| body.text().unwrap()));
    }
}
