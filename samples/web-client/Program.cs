using Eos.Client;
using Eos.Hosting;
using Eos.Kernel;

// A web application that stores its files in a remote Eos instance.
var builder = WebApplication.CreateBuilder(args);
builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestBodySize = 1L << 30);
builder.Services.AddEosClient(builder.Configuration.GetSection("Eos"));
builder.Services.AddHealthChecks().AddEos();
var app = builder.Build();

var directory = app.Configuration["Directory"] ?? "/eos/dev/uploads";
var files = app.Services.GetRequiredService<EosClient>();

app.MapPut("/uploads/{name}", async (string name, HttpRequest request, CancellationToken cancel) =>
{
    try
    {
        await using var output = await files.CreateAsync($"{directory}/{name}", cancel);
        await request.Body.CopyToAsync(output, cancel);
        var stored = await output.CommitAsync(cancel);
        return Results.Created($"/files/{Uri.EscapeDataString(name)}", new { stored.Size });
    }
    catch (EosException error)
    {
        return Results.Problem(error.Message, statusCode: error.Why == Errno.NoNetwork ? 503 : 400);
    }
});

app.UseStaticFiles(
    new StaticFileOptions
    {
        RequestPath = "/files",
        FileProvider = new EosFileProvider(files, directory),
        ServeUnknownFileTypes = true,
        // A browser must not run an uploaded page as part of this site.
        OnPrepareResponse = file => file.Context.Response.Headers.ContentSecurityPolicy = "sandbox",
    }
);
app.MapHealthChecks("/health");
app.Run();
