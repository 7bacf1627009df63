using Eos.Client;
using Eos.Hosting;

// A web application that stores its files in a remote Eos instance.
var builder = WebApplication.CreateBuilder(args);
builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestBodySize = 1L << 30);
builder.Services.AddEosClient(builder.Configuration.GetSection("Eos"));
builder.Services.AddHealthChecks().AddEos();
var app = builder.Build();

var directory = app.Configuration["Directory"] ?? "/eos/dev/uploads";

app.MapPut("/uploads/{name}", async (string name, Stream body, IEosFiles files, CancellationToken cancel) =>
{
    try
    {
        await files.UploadAsync($"{directory}/{name}", body, cancel);
        return Results.Created($"/files/{Uri.EscapeDataString(name)}", null);
    }
    catch (UnauthorizedAccessException error)
    {
        return Results.Problem(error.Message, statusCode: StatusCodes.Status403Forbidden);
    }
});

app.MapPost("/index", (IEosFiles files, CancellationToken cancel) =>
{
    return files.CreateAsync($"{directory}/index.txt", WriteIndexAsync, cancel);

    async Task WriteIndexAsync(Stream stream)
    {
        await using var writer = new StreamWriter(stream);
        await foreach (var entry in files.EnumerateAsync(directory, cancellationToken: cancel))
            await writer.WriteLineAsync($"{entry.Name} {entry.Length}");
    }
});

app.MapEosFiles("/files", directory);
app.MapHealthChecks("/health");
app.Run();
