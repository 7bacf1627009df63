using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Eos.Client;
using Eos.Host.Callers;
using Eos.Host.XRootD.Commands;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>One request to a console route.</summary>
/// <param name="Values">The validated parameter values.</param>
/// <param name="RequestCredentials">
/// The request's credentials without its cookie. A Kerberos ticket can be read only once.
/// </param>
/// <param name="Client">A client that acts as the caller.</param>
internal sealed record ConsoleCall(
    HttpContext Http,
    ConsoleRoute Route,
    IReadOnlyDictionary<string, string> Values,
    CallerCredentials RequestCredentials,
    EosClient Client,
    ConsoleDependencies Dependencies
)
{
    public CancellationToken Cancel => Http.RequestAborted;

    /// <summary>The value of a parameter, or an empty string if it was not given.</summary>
    public string this[string parameter] => Values.GetValueOrDefault(parameter, "");

    public static JsonObject JsonOf(AdminRecord record) =>
        new(
            record.Pairs.Select(pair =>
                KeyValuePair.Create(pair.Key, pair.IsNumber ? JsonNode.Parse(pair.Value) : pair.Value)
            )
        );

    /// <summary>Runs the route's command. Responds with its records for a GET, otherwise with its text.</summary>
    public async Task RunAsync()
    {
        if (Route.Method == ConsoleRoutes.Get)
            await SendRecordsAsync(await ReadRecordsAsync());
        else
            await SendMessageAsync(await RunAsync(Route.ArgumentsFor(Values).All, Cancel));
    }

    /// <summary>Runs the route's command and returns the records that it prints.</summary>
    public async Task<IEnumerable<JsonElement>> ReadRecordsAsync()
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        deadline.CancelAfter(Dependencies.Settings.GatewayTimeout);
        return await ReadRecordsAsync(deadline.Token);
    }

    /// <inheritdoc cref="ReadRecordsAsync()"/>
    public async Task<IEnumerable<JsonElement>> ReadRecordsAsync(CancellationToken cancel)
    {
        var printed = await RunAsync(["--json", .. Route.ArgumentsFor(Values).All], cancel);
        var json = JsonElement.Parse(printed.Length > 0 ? printed : """{"result":[]}""");
        JsonElement[] records = json.TryGetProperty("result", out var all) ? [.. all.EnumerateArray()] : [json];
        // An empty listing prints only its heading lines, which are not records.
        return records.Where(record => !record.TryGetProperty("line", out _));
    }

    /// <summary>Sends a request that no command offers. Responds with its records for a GET, or its text.</summary>
    public async Task AdministerAsync(
        string noun,
        string verb,
        string argument,
        params KeyValuePair<string, string>[] options
    )
    {
        var report = await Client.AdministerAsync(noun, verb, [argument], options, Cancel);
        await (
            Route.Method == ConsoleRoutes.Get
                ? SendRecordsAsync(report.Records.Select(JsonOf))
                : SendMessageAsync(string.Join('\n', report.Lines))
        );
    }

    /// <summary>Responds with entry records, adding the user and group names for <c>uid</c> and <c>gid</c>.</summary>
    public async Task SendRecordsWithOwnersAsync(IEnumerable<JsonElement> records)
    {
        var names = await Dependencies.Names.ReadAsync();
        await SendRecordsAsync(
            records.Select(record =>
            {
                var named = JsonObject.Create(record)!;
                named["user"] = names.DisplayName(record.GetProperty("uid").GetUInt32());
                named["group"] = names.Group(record.GetProperty("gid").GetUInt32());
                return named;
            })
        );
    }

    /// <summary>Runs a command and returns its output.</summary>
    /// <exception cref="EosException">The command failed.</exception>
    public async Task<string> RunAsync(IReadOnlyList<string> args, CancellationToken cancel)
    {
        using var output = new ConsoleOutputWriter(Dependencies.Budget);
        using var errors = new ConsoleOutputWriter(Dependencies.Budget);
        var place = $"{Http.Request.Host.Host}:{Http.Connection.LocalPort}";
        var code = await Dependencies.Commands(Client, args, place, output, errors, cancel);
        Cancel.ThrowIfCancellationRequested();
        if (code == 0)
            return Encoding.UTF8.GetString(output.Bytes.Span).TrimEnd('\n');
        if (cancel.IsCancellationRequested)
            throw new EosException(Errno.TryAgain, "the instance did not respond in time");

        const string mark = "error: ";
        var text = Encoding.UTF8.GetString(errors.Bytes.Span).TrimEnd('\n');
        throw new EosException(
            (Errno)code,
            text.StartsWith(mark, StringComparison.Ordinal) ? text[mark.Length..] : text
        )
        {
            Reason = errors.Reason,
        };
    }

    /// <summary>Responds with a page of records. <c>next</c> is the next page's cursor, or null at the end.</summary>
    public Task SendRecordsAsync<T>(IEnumerable<T> records, string? next = null) =>
        Http.Response.WriteAsJsonAsync(new { Records = records, Next = next }, Cancel);

    public Task SendMessageAsync(string message) => Http.Response.WriteAsJsonAsync(new { Message = message }, Cancel);
}
