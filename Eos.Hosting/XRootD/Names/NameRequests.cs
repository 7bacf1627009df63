using Eos.Api;
using Eos.Client;
using Eos.Gateway;
using Eos.Host.Callers;
using Eos.Host.XRootD.Commands;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>
/// Serves one session on the namespace port by translating its requests into <see cref="EosClient"/> calls. Requests
/// for file data are redirected to a data port, unless the file is small and stored on this node.
/// </summary>
internal sealed partial class NameRequests(
    RootSession session,
    Func<EosClient> client,
    CallerResolver callers,
    OwnerNames names,
    PinnedReads pins,
    CommandRunner? commands,
    ResourceReport report,
    LocalFiles local
) : IRootRequests
{
    private const int ListChunkSize = 256 << 10;
    private const int StartupRetrySeconds = 1;

    public bool HasOpenFiles => local.HasOpenFiles;

    public bool Blocks(Request request) => local.Serves(request) && local.Blocks(request);

    public async Task<Reply?> HandleAsync(Request request, CancellationToken cancel)
    {
        if (local.Serves(request))
            return await local.AnswerAsync(request, cancel);
        try
        {
            _ = client();
        }
        catch (EosException starting) when (starting.Why == Errno.TryAgain)
        {
            return Reply.Wait(StartupRetrySeconds, starting.Message);
        }
        return request.Code switch
        {
            _ when TryServeCommandResponse(request) is { } answer => request.Code == RequestCode.PageRead
                ? await SendPagesAsync(request, answer.Body)
                : answer,
            RequestCode.Open when IsCommand(request) => await RunCommandAsync(request, cancel),
            RequestCode.Open when TreeCopy.Redirect(request, session) is { } meant => meant,
            RequestCode.Open => await OpenAsync(request, cancel),
            RequestCode.Truncate when !request.Payload.IsEmpty => await TruncateAsync(request, cancel),
            RequestCode.Stat when !request.Payload.IsEmpty => await StatAsync(request, cancel),
            RequestCode.StatMany => await StatManyAsync(request, cancel),
            RequestCode.List => await ListAsync(request, cancel),
            RequestCode.Locate => await LocateAsync(request, cancel),
            RequestCode.MakeDirectory => await MakeDirectoryAsync(request, cancel),
            RequestCode.Move => await MoveAsync(request, cancel),
            RequestCode.Remove => await RemoveAsync(request, cancel),
            RequestCode.RemoveDirectory => await RemoveDirectoryAsync(request, cancel),
            RequestCode.Chmod => await ChangeModeAsync(request, cancel),
            RequestCode.Query => await QueryAsync(request, cancel),
            RequestCode.Attributes => await ChangeAttributesAsync(request, cancel),
            RequestCode.Prepare => await new PrepareRequests(ClientFor).AnswerAsync(request, cancel),
            RequestCode.Close or RequestCode.Read or RequestCode.PageRead or RequestCode.ReadVector =>
                throw new RootException(RootError.FileNotOpen, "files can be open only on a data port"),
            _ => Reply.Error(RootError.Unsupported, $"request {(int)request.Code} is not supported"),
        };
    }

    public async Task<Task<Reply>> ReceiveAsync(Request request, FrameReader bytes, CancellationToken cancel)
    {
        if (local.Serves(request))
            return await local.ReceiveAsync(request, bytes, cancel);
        if (request.Code == RequestCode.WriteVector)
            throw new InvalidDataException("file data was sent to the namespace port");
        await bytes.SkipAsync(request.PayloadLength);
        return Task.FromResult(Reply.Error(RootError.FileNotOpen, "files can be open only on a data port"));
    }

    public ValueTask DisposeAsync() => local.DisposeAsync();

    /// <summary>Returns a client for the logged-in user, with the token and role from the path's query.</summary>
    private EosClient ClientFor(RootPath path)
    {
        var credentials = new CallerCredentials("unix", session.Host, session.Client)
        {
            Token = path.Value("authz"),
            App = path.Value("eos.app") is { Length: > 0 } app ? app : "root",
            RoleUid = ParseId(path, "eos.ruid"),
            RoleGid = ParseId(path, "eos.rgid"),
        };
        return callers.ClientFor(client(), credentials);
    }

    private static uint? ParseId(RootPath path, string key)
    {
        if (path.Value(key) is not { Length: > 0 } text)
            return null;
        return Digits.TryParse(text, out uint number)
            ? number
            : throw new EosException(Errno.Invalid, $"{key} must be a number");
    }

    private async Task<Reply> StatAsync(Request request, CancellationToken cancel)
    {
        const int ofSpace = 1;
        var path = RootPath.Parse(request.Text);
        if ((request.Byte(4) & ofSpace) != 0)
            return Reply.Text((await SpaceUsage.ReadAsync(ClientFor(path), path, cancel)).FormatStatVfs());
        var entry = await report.DescribeAsync(await ClientFor(path).StatAsync(path.Path, cancel), cancel);
        return Reply.Text(StatText.Of(entry, await names.ReadAsync()));
    }

    /// <summary>Replies with one byte of stat flags for each path.</summary>
    private async Task<Reply> StatManyAsync(Request request, CancellationToken cancel)
    {
        var flags = new List<byte>();
        foreach (var line in request.Text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var path = RootPath.Parse(line);
            var entry = await ClientFor(path).StatAsync(path.Path, cancel);
            flags.Add(StatText.FlagsOf(entry));
        }
        return Reply.Ok(flags.ToArray());
    }

    /// <summary>Lists a directory. Long listings are sent in chunks to limit memory use.</summary>
    private async Task<Reply?> ListAsync(Request request, CancellationToken cancel)
    {
        const int withStat = 2,
            withSums = 4;
        var options = request.Byte(19);
        var path = RootPath.Parse(request.Text);
        var isDetailed = (options & (withStat | withSums)) != 0;
        var list = new ListText(isDetailed, (options & withSums) != 0, await names.ReadAsync());
        var caller = ClientFor(path);
        await foreach (var entry in caller.ListAsync(path.Path, isDetailed, cancel))
        {
            if (await IsFileListingAsync(caller, path.Path, entry, cancel))
                return Reply.Error(Errno.NotADirectory, $"{path.Path} is not a directory");
            if (!EntryRoles.OfName(entry.Name).IsListed())
                continue;
            if ((isDetailed ? await ResolveLinkAsync(caller, path.Path, entry, cancel) : entry) is { } shown)
                list.Add(shown);
            if (list.Length >= ListChunkSize)
                await session
                    .Stream(0)
                    .SendAsync(request.StreamId, new Reply(ResponseStatus.OkSoFar, list.Take(isLast: false)));
        }
        return Reply.Ok(list.Take(isLast: true));
    }

    /// <summary>Resolves a symbolic link, since the protocol has none. Returns null if it is dangling.</summary>
    private static async Task<GatewayProtocol.Entry?> ResolveLinkAsync(
        EosClient caller,
        string directory,
        GatewayProtocol.Entry entry,
        CancellationToken cancel
    )
    {
        if (entry.Kind != GatewayProtocol.EntryKind.Link)
            return entry;
        try
        {
            var target = await caller.StatAsync($"{directory.TrimEnd('/')}/{entry.Name}", cancel);
            return target with { Name = entry.Name };
        }
        catch (EosException broken) when (broken.Why is Errno.NoEntry or Errno.NotADirectory or Errno.Loop)
        {
            return null;
        }
        catch (EosException hidden) when (hidden.Why is Errno.AccessDenied or Errno.NotPermitted or Errno.Remote)
        {
            return entry;
        }
    }

    /// <summary>Checks whether the listed path is a file, not a directory with a file of the same name.</summary>
    private static async Task<bool> IsFileListingAsync(
        EosClient caller,
        string path,
        GatewayProtocol.Entry entry,
        CancellationToken cancel
    ) =>
        entry.Kind != GatewayProtocol.EntryKind.Directory
        && path.EndsWith($"/{entry.Name}", StringComparison.Ordinal)
        && (await caller.StatAsync(path, cancel)).Kind != GatewayProtocol.EntryKind.Directory;

    /// <summary>Locates any path at this node. It reports a server, as clients keep re-querying a manager.</summary>
    private async Task<Reply> LocateAsync(Request request, CancellationToken cancel)
    {
        var text = request.Text;
        if (!text.StartsWith('*')) // Clients send * to accept any server that has the directory.
        {
            var path = RootPath.Parse(text);
            await ClientFor(path).StatAsync(path.Path, cancel);
        }
        return Reply.Text("Sw" + RootHost.Format(session.ServerAddress));
    }

    /// <summary>Creates a directory. Adds all owner permissions to the mode, as clients expect of XRootD.</summary>
    private async Task<Reply> MakeDirectoryAsync(Request request, CancellationToken cancel)
    {
        const int withParents = 1;
        var path = RootPath.Parse(request.Text);
        uint? mode = request.UInt16(18) is > 0 and var asked ? asked | Modes.OwnerBits : null;
        var caller = ClientFor(path);
        if ((request.Byte(4) & withParents) != 0)
            await caller.MakeDirectoriesAsync(path.Path, mode, cancel);
        else
            await caller.MakeDirectoryAsync(path.Path, parents: false, mode, cancel);
        return Reply.Done;
    }

    private async Task<bool> IsDirectoryAsync(RootPath path, CancellationToken cancel)
    {
        try
        {
            return (await ClientFor(path).StatAsync(path.Path, cancel)).Kind
                == Gateway.GatewayProtocol.EntryKind.Directory;
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return false;
        }
    }

    private async Task<Reply> MoveAsync(Request request, CancellationToken cancel)
    {
        var text = request.Payload.Span;
        int length = request.UInt16(18);
        if (length == 0)
            length = text.IndexOf((byte)' ');
        if (length <= 0 || length >= text.Length || text[length] != ' ')
            throw new EosException(Errno.Invalid, "a move requires a source path and a target path");
        var from = RootPath.Parse(Request.TextOf(text[..length]));
        var to = RootPath.Parse(Request.TextOf(text[(length + 1)..]));
        var keys = from.Query.SetItems(to.Query); // Either path may carry the token.
        var isInto =
            Request.TextOf(text[(length + 1)..]).Split('?')[0].EndsWith('/')
            && await IsDirectoryAsync(to with { Query = keys }, cancel);
        var target = isInto ? $"{to.Path.TrimEnd('/')}/{from.Path.Split('/')[^1]}" : to.Path;

        await ClientFor(to with { Query = keys }).RenameOverAsync(from.Path, target, cancel);
        return Reply.Done;
    }

    private async Task<Reply> RemoveAsync(Request request, CancellationToken cancel)
    {
        var path = RootPath.Parse(request.Text);
        await ClientFor(path).RemoveAsync(path.Path, cancel: cancel);
        return Reply.Done;
    }

    private async Task<Reply> RemoveDirectoryAsync(Request request, CancellationToken cancel)
    {
        var path = RootPath.Parse(request.Text);
        await ClientFor(path).RemoveDirectoryAsync(path.Path, cancel);
        return Reply.Done;
    }

    private async Task<Reply> ChangeModeAsync(Request request, CancellationToken cancel)
    {
        var path = RootPath.Parse(request.Text);
        await ClientFor(path).ChangeModeAsync(path.Path, request.UInt16(18), cancel);
        return Reply.Done;
    }
}
