using System.Text.Json;
using System.Text.Json.Serialization;
using Eos.Api;
using Eos.Client;
using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Serves version 1 of the WLCG tape REST API. Anyone with a request's id may read and delete it.</summary>
internal sealed class TapeEndpoint(Func<EosClient> client, CallerResolver callers, HttpLogins logins, HttpMeter meter)
{
    private const string Discovery = "/.well-known/wlcg-tape-rest-api";
    private const string Api = "/api/v1/";
    private const string EnabledKey = "taperestapi.status";
    private const int MaxBodyBytes = 4 << 20;
    private const int MaxPaths = 10_000;
    private const int MaxTokens = 25 * MaxPaths;
    private const int MaxPathLength = 4096;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    public static bool Serves(string path) => path == Discovery || path.StartsWith(Api, StringComparison.Ordinal);

    public async Task RunAsync(HttpContext http, string path)
    {
        using var measured = meter.Begin("mgm", http);
        try
        {
            await DispatchAsync(http, path);
        }
        catch (EosException refusal)
        {
            var challenge = HttpLogins.BearerChallengeFor(http, refusal);
            var status = challenge is null ? HttpFailure.StatusOf(refusal.Why) : StatusCodes.Status401Unauthorized;
            http.Response.Headers.WWWAuthenticate = challenge;
            http.Response.Headers[Fst.FstProtocol.ErrnoHeader] = $"{(int)refusal.Why}";
            await AnswerAsync(
                http,
                new
                {
                    title = refusal.Why.Text(),
                    status,
                    detail = refusal.Message,
                },
                status
            );
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            http.Abort();
        }
    }

    private async Task DispatchAsync(HttpContext http, string path)
    {
        var cancel = http.RequestAborted;
        var root = CallerResolver.RootClient(client(), "tape-rest-api");
        var space = (await root.SpacesAsync(cancel)).Rows.FirstOrDefault(space => space.Name == "default");
        if (space?.Keys.GetValueOrDefault(EnabledKey) != "on")
            throw new EosException(
                Errno.NoEntry,
                $"the tape REST API is off: {EnabledKey} is not 'on' in the space default"
            );
        var instance = (await root.VersionAsync(cancel)).Instance;
        var call = new Call(
            http,
            callers.ClientFor(client(), await logins.ReadAsync(http)),
            new StageRequests(root, instance)
        );
        var parts = path == Discovery ? [] : path[Api.Length..].TrimEnd('/').Split('/');
        await (
            (http.Request.Method, parts) switch
            {
                ("GET", []) => DiscoverAsync(http, instance),
                ("POST", ["stage"]) => call.StageAsync(),
                ("GET", ["stage", var id]) => call.ShowAsync(IdOf(id)),
                ("DELETE", ["stage", var id]) => call.DeleteAsync(IdOf(id)),
                ("POST", ["stage", var id, "cancel"]) => call.CancelAsync(IdOf(id)),
                ("POST", ["release", var id]) => call.ReleaseAsync(id),
                ("POST", ["archiveinfo"]) => call.LocateAsync(),
                _ => throw new EosException(Errno.NoEntry, $"there is no {http.Request.Method} {path}"),
            }
        );
    }

    private static Task DiscoverAsync(HttpContext http, string instance)
    {
        var uri = $"{http.Request.Scheme}://{http.Request.Host}{Api.TrimEnd('/')}";
        return AnswerAsync(http, new { sitename = instance, endpoints = new[] { new { uri, version = "v1" } } });
    }

    private static Guid IdOf(string text) =>
        Guid.TryParse(text, out var id) ? id : throw new EosException(Errno.NoEntry, "there is no such request");

    private static Task AnswerAsync(HttpContext http, object body, int status = StatusCodes.Status200OK)
    {
        http.Response.StatusCode = status;
        var type = status < StatusCodes.Status400BadRequest ? "application/json" : "application/problem+json";
        return http.Response.WriteAsJsonAsync(body, Json, type, http.RequestAborted);
    }

    private sealed record Body(Wanted?[]? Files, string?[]? Paths);

    private sealed record Wanted(string? Path);

    /// <summary>Handles one tape API request for a caller.</summary>
    private sealed class Call(HttpContext http, EosClient caller, StageRequests requests)
    {
        private readonly CancellationToken _cancel = http.RequestAborted;

        /// <summary>Submits a stage request, which fails only if every file is rejected.</summary>
        public async Task StageAsync()
        {
            var paths = await ReadPathsAsync(body => body.Files?.Select(file => file?.Path));
            var id = Guid.NewGuid();
            var failures = await caller.PrepareEachAsync(paths, TapeStep.Stage, $"{id}", _cancel);
            if (failures.All(failure => failure is not null))
                throw failures[0]!;
            await requests.SaveAsync(
                id,
                paths.Zip(failures, (path, why) => new StagedPath(path, why?.Message ?? "")),
                _cancel
            );
            http.Response.Headers.Location = $"{http.Request.Scheme}://{http.Request.Host}{Api}stage/{id}";
            await AnswerAsync(http, new { requestId = id }, StatusCodes.Status201Created);
        }

        public async Task ShowAsync(Guid id)
        {
            var (created, staged) = await requests.ReadAsync(id, _cancel);
            var found = await caller.StatEachAsync([.. staged.Select(one => one.Path)], _cancel);
            var files = staged.Zip(found, (one, now) => new
                {
                    path = one.Path,
                    onDisk = now.File?.IsOnDisk() == true,
                    error = one.Error.Length > 0 ? one.Error : ProblemOf(now.File, now.Problem),
                });
            await AnswerAsync(
                http,
                new
                {
                    id,
                    createdAt = created.Seconds,
                    startedAt = created.Seconds,
                    files,
                }
            );

            string? ProblemOf(FileRecord? file, string problem) =>
                file is null ? problem
                : file.IsOnDisk() || file.Requests().Contains($"{id}") ? null
                : file.Attributes.GetValueOrDefault(
                    TapeCopy.RetrieveErrorKey,
                    "staging was cancelled, or the file was released"
                );
        }

        public async Task CancelAsync(Guid id)
        {
            var (_, staged) = await requests.ReadAsync(id, _cancel);
            var paths = await ReadPathsAsync(body => body.Paths);
            if (paths.Except(staged.Select(one => one.Path)).FirstOrDefault() is { } other)
                throw new EosException(Errno.Invalid, $"{other} is not part of the stage request");
            await EndAsync(paths, TapeStep.Abort, $"{id}");
        }

        public async Task DeleteAsync(Guid id)
        {
            var (_, staged) = await requests.ReadAsync(id, _cancel);
            await EndAsync(
                [.. staged.Where(one => one.Error.Length == 0).Select(one => one.Path)],
                TapeStep.Abort,
                $"{id}"
            );
            await requests.RemoveAsync(id, _cancel);
        }

        public async Task ReleaseAsync(string id) =>
            await EndAsync(
                await ReadPathsAsync(body => body.Paths),
                TapeStep.Evict,
                Guid.TryParse(id, out var request) ? $"{request}" : ""
            );

        public async Task LocateAsync()
        {
            var paths = await ReadPathsAsync(body => body.Paths);
            var found = await caller.StatEachAsync(paths, _cancel);
            await AnswerAsync(http, paths.Zip(found, (path, now) => new
                    {
                        path,
                        locality = now.File is { } file ? LocalityOf(file) : null,
                        error = now.File is null
                            ? now.Problem
                            : now.File.Attributes.GetValueOrDefault(TapeCopy.ArchiveErrorKey),
                    }));
        }

        private static string LocalityOf(FileRecord file) =>
            (file.IsOnDisk(), file.IsOnTape()) switch
            {
                (true, true) => "DISK_AND_TAPE",
                (true, false) => file.Content.Size == 0 ? "NONE" : "DISK",
                (false, true) => "TAPE",
                _ => "UNAVAILABLE",
            };

        /// <summary>Cancels staging or evicts files, ignoring those that are missing or need no action.</summary>
        private async Task EndAsync(string[] paths, TapeStep step, string id)
        {
            var failures = await caller.PrepareEachAsync(paths, step, id, _cancel);
            if (
                failures.FirstOrDefault(failure => failure?.Why is not (null or Errno.Invalid or Errno.NoEntry)) is
                { } first
            )
                throw first;
        }

        private async Task<string[]> ReadPathsAsync(Func<Body, IEnumerable<string?>?> pathsOf)
        {
            try
            {
                var bytes = await BufferedBody.ReadAsync(http, caller, MaxBodyBytes);
                var body = BufferedBody.ParseJson<Body>(bytes, MaxTokens, Json);
                var paths = (body is null ? null : pathsOf(body))?.Distinct().ToArray() ?? [];
                return
                    paths.Length is > 0 and <= MaxPaths
                    && paths.All(path => path is ['/', ..] and { Length: <= MaxPathLength })
                    ? [.. paths.OfType<string>()]
                    : throw new EosException(Errno.Invalid, $"a request must have 1 to {MaxPaths} absolute paths");
            }
            catch (Exception wrong)
                when (wrong is JsonException or BadHttpRequestException or EosException { Why: Errno.FileTooLarge })
            {
                throw new EosException(Errno.Invalid, $"the request body is invalid: {ErrorText.Of(wrong)}");
            }
        }
    }
}
