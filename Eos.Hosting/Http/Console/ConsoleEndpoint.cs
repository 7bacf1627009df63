using System.Text.Json;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Serves the web console at <c>/console</c>, and the routes that its pages call under <c>api/</c>.</summary>
internal sealed class ConsoleEndpoint(ConsoleDependencies dependencies, HttpMeter meter)
{
    public const string Path = "/console",
        Api = $"{Path}/api/";

    private const int MaxBodyBytes = 64 << 10;

    /// <summary>The content security policy: scripts can't turn text into markup or load from other origins.</summary>
    private const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; "
        + "frame-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
        + "require-trusted-types-for 'script'; trusted-types 'none'";

    public LinkEndpoint Links => new(dependencies, meter);

    /// <summary>Redirects a browser from a data port to a node that serves the console.</summary>
    public static async Task RedirectAsync(HttpContext http, Func<EosClient> node)
    {
        try
        {
            var scheme = http.Request.IsHttps ? "https:" : "http"; // A redirect never lowers TLS.
            var status = await node().AdministerAsync("console", "status", [], cancel: http.RequestAborted);
            var url = status
                .Records.Skip(1)
                .Select(ConsoleCall.JsonOf)
                .Where(info => (string?)info["state"] == "up")
                .Select(info => (string?)info["console"])
                .FirstOrDefault(url => url?.StartsWith(scheme, StringComparison.Ordinal) == true);
            http.Response.Redirect(url ?? throw new EosException(Errno.TryAgain, "no node serves the console now"));
        }
        catch (EosException refusal)
        {
            await HttpFailure.WriteErrorAsync(http, refusal.Why, refusal.Message);
        }
    }

    public async Task RunAsync(HttpContext http, string path)
    {
        using var measured = meter.Begin("console", http);
        http.Response.OnStarting(() => AddSecurityHeadersAsync(http.Response.Headers));
        try
        {
            if (path.StartsWith(Api, StringComparison.Ordinal))
                await CallAsync(http, path[Api.Length..]);
            else if (path is SingleSignOn.StartPath or SingleSignOn.CallbackPath)
                await ConsoleLogins.SignOnAsync(http, path, dependencies);
            else
                await ConsolePages.ServeAsync(http, path[Path.Length..]);
        }
        catch (EosException refusal)
        {
            var isOver = ConsoleLogins.RequiresNewLogin(refusal);
            var status = isOver ? StatusCodes.Status401Unauthorized : HttpFailure.StatusOf(refusal.Why);
            await WriteErrorAsync(http, status, refusal.Why, refusal.Message, refusal.Reason);
        }
        catch (HttpStatusException refusal)
        {
            await WriteErrorAsync(http, refusal.Status, refusal.Why, refusal.Message, ErrorReason.None);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            http.Abort(); // The client has disconnected.
        }
    }

    private static Task AddSecurityHeadersAsync(IHeaderDictionary headers)
    {
        headers.TryAdd("Content-Security-Policy", ContentSecurityPolicy);
        headers.TryAdd("Cache-Control", "no-store");
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "same-origin";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        return Task.CompletedTask;
    }

    private async Task CallAsync(HttpContext http, string name)
    {
        var route = RouteOf(http, name);
        if (CrossSiteRequests.IsCrossSite(http.Request))
            throw new EosException(Errno.AccessDenied, "pages of other sites may not call the console");

        var shown = await dependencies.Logins.ReadAsync(http) with { App = ConsoleLogins.App };
        var credentials = ConsoleLogins.WithCookie(shown, http, dependencies.Settings.ConsoleNeedsTls);
        var client = dependencies.Callers.ClientFor(dependencies.Node(), credentials);
        var values =
            route.Method == ConsoleRoutes.Post ? await ReadBodyAsync(http.Request, client) : ReadQuery(http.Request);
        route.Check(values);

        var call = new ConsoleCall(http, route, values, shown, client, dependencies);
        await ConsoleAdministrators.RunAsync(call, () =>
            dependencies.Callers.ClientFor(dependencies.Node(), credentials with { RoleUid = 0, RoleGid = 0 })
        );
    }

    private static ConsoleRoute RouteOf(HttpContext http, string name)
    {
        var routes = Array.FindAll(ConsoleRoutes.All, route => route.Name == name);
        if (routes.Length == 0)
            throw new EosException(
                Errno.NoEntry,
                $"there is no route '{name}': see {Path}/{ConsolePages.OpenApiDocument}"
            );
        if (Array.Find(routes, route => route.Method == http.Request.Method) is { } found)
            return found;
        var methods = string.Join(", ", routes.Select(route => route.Method));
        http.Response.Headers.Allow = methods;
        throw new HttpStatusException(
            StatusCodes.Status405MethodNotAllowed,
            Errno.NotSupported,
            $"{name} accepts only {methods}"
        );
    }

    private static Dictionary<string, string> ReadQuery(HttpRequest request) =>
        request.Query.ToDictionary(pair => pair.Key, pair => pair.Value.ToString());

    /// <summary>Reads the parameters. Requiring JSON blocks forms and forces a CORS preflight.</summary>
    private static async Task<Dictionary<string, string>> ReadBodyAsync(HttpRequest request, Client.EosClient caller)
    {
        if (!request.HasJsonContentType())
            throw new HttpStatusException(
                StatusCodes.Status415UnsupportedMediaType,
                Errno.Invalid,
                "the body must be application/json"
            );
        var body = await BufferedBody.ReadAsync(request.HttpContext, caller, MaxBodyBytes);
        try
        {
            using var json = JsonDocument.Parse(body, new() { AllowDuplicateProperties = false });
            return json.RootElement.EnumerateObject().ToDictionary(pair => pair.Name, pair => TextOf(pair.Value));
        }
        catch (Exception wrong) when (wrong is JsonException or InvalidOperationException)
        {
            throw new EosException(Errno.Invalid, """the body is not like {"name":"text","other":1}""");
        }

        static string TextOf(JsonElement value) =>
            value.ValueKind == JsonValueKind.Number ? value.GetRawText() : value.GetString() ?? "";
    }

    private static Task WriteErrorAsync(HttpContext http, int status, Errno why, string text, ErrorReason reason)
    {
        if (http.Response.HasStarted)
        {
            http.Abort();
            return Task.CompletedTask;
        }
        http.Response.StatusCode = status;
        http.Response.ContentLength = null;
        http.Response.Headers[FstProtocol.ErrnoHeader] = $"{(int)why}";
        if (reason != ErrorReason.None)
            http.Response.Headers[FstProtocol.ReasonHeader] = $"{(int)reason}";
        return http.Response.WriteAsJsonAsync(new { Error = text, Errno = (int)why }, CancellationToken.None);
    }
}
