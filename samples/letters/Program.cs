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
var files = host.Services.GetRequiredService<IEosFiles>();
await files.CreateDirectoryAsync("/eos/dev/letters/2026");
await files.WriteAllTextAsync("/eos/dev/letters/2026/first", "hello");

var info = await files.GetInfoAsync("/eos/dev/letters/2026/first");
var text = await files.ReadAllTextAsync(info.FullName);
Console.WriteLine($"{info.Length} bytes: {text}");

await host.StopAsync();
return text == "hello" ? 0 : 1;
