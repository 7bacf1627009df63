using System.Text;
using Akka.Hosting;
using Eos.Client;
using Eos.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

// An application that embeds Eos in its actor system. Eos keeps all its data in one directory.
var builder = Host.CreateApplicationBuilder();
builder.Services.AddAkka("letters", akka => akka.WithEos(args is [var folder] ? folder : "data"));
builder.Services.AddEosClient();
using var host = builder.Build();
await host.StartAsync();

// The client is resolved from dependency injection like any other service.
var files = host.Services.GetRequiredService<EosClient>();
await files.MakeDirectoryAsync("/eos/dev/letters/2026", parents: true);
var stored = await files.PutAsync("/eos/dev/letters/2026/first", new MemoryStream("hello"u8.ToArray()));

var read = new MemoryStream();
await files.GetAsync("/eos/dev/letters/2026/first", read);
var text = Encoding.UTF8.GetString(read.ToArray());
Console.WriteLine($"{stored.Size} bytes: {text}");

await host.StopAsync();
return text == "hello" ? 0 : 1;
