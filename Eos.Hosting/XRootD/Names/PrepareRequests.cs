using System.Text;
using System.Text.Json;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>Handles <c>prepare</c> requests and queries, which stage files from tape and evict them.</summary>
/// <param name="clientFor">Returns the caller's client, using the credentials in a path's query.</param>
internal sealed class PrepareRequests(Func<RootPath, EosClient> clientFor)
{
    private const int CancelFlag = 1,
        NoErrorsFlag = 4,
        StageFlag = 8;
    private const int EvictFlag = 1;

    /// <summary>Runs a prepare request. Staging fails only if all files fail; queries show each error.</summary>
    public async Task<Reply> AnswerAsync(Request request, CancellationToken cancel)
    {
        var options = request.Byte(4);
        var lines = request.Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var cancels = (options & CancelFlag) != 0;
        var id = cancels ? lines.FirstOrDefault("") : $"{Guid.NewGuid():n}";
        var step =
            cancels ? TapeStep.Abort
            : (request.UInt16(8) & EvictFlag) != 0 ? TapeStep.Evict
            : (options & StageFlag) != 0 ? TapeStep.Stage
            : default(TapeStep?);
        var paths = lines.Skip(cancels ? 1 : 0).Select(RootPath.Parse).ToList();
        var failures = new List<EosException>();
        foreach (var path in paths)
        {
            try
            {
                var caller = clientFor(path);
                var entry = await caller.StatAsync(path.Path, cancel);
                var isLost = entry is { Replicas: 0, Size: > 0 };
                if (step is { } wanted && (entry.IsOnTape || (isLost && wanted == TapeStep.Stage)))
                    await caller.PrepareAsync(path.Path, wanted, id, null, cancel);
            }
            catch (EosException gone) when (cancels && gone.Why == Errno.NoEntry)
            {
                // The file was removed, so there is nothing to cancel.
            }
            catch (EosException failure)
            {
                failures.Add(failure);
            }
        }
        var isTaken = failures.Count == 0 || (step == TapeStep.Stage && failures.Count < paths.Count);
        if (!isTaken && (options & NoErrorsFlag) == 0)
            throw failures[0];
        return cancels ? Reply.Done : Reply.Ok(Encoding.ASCII.GetBytes(id));
    }

    /// <summary>Returns the status of a prepare request in EOS's JSON format.</summary>
    /// <param name="text">The request id, followed by one path per line.</param>
    public async Task<Reply> QueryAsync(string text, CancellationToken cancel)
    {
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var id = lines.FirstOrDefault("");
        var rows = new List<object>();
        foreach (var path in lines.Skip(1).Select(RootPath.Parse))
        {
            var (file, problem) = (await clientFor(path).StatEachAsync([path.Path], cancel))[0];
            var attributes = file?.Attributes ?? Gateway.GatewayProtocol.NoOptions;
            var error = attributes.GetValueOrDefault(TapeCopy.RetrieveErrorKey)
                ?? attributes.GetValueOrDefault(TapeCopy.ArchiveErrorKey);
            rows.Add(
                new
                {
                    path = path.Path,
                    path_exists = file is not null,
                    on_tape = file?.IsOnTape() == true,
                    online = file?.IsOnDisk() == true,
                    requested = file?.Requests().Length > 0,
                    has_reqid = file?.Requests().Contains(id) == true,
                    req_time = attributes.GetValueOrDefault(TapeCopy.RequestTimeKey, ""),
                    error_text = error ?? problem,
                }
            );
        }
        var answer = new { request_id = id, responses = rows };
        return Reply.Ok(Encoding.UTF8.GetBytes(JsonSerializer.Serialize(answer) + "\0"));
    }
}
