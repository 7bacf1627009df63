using System.Buffers.Binary;
using System.Text;
using Eos.Host.XRootD.Commands;
using Eos.Kernel;

namespace Eos.Host.XRootD;

internal sealed partial class NameRequests
{
    private readonly CommandFiles? _commands = commands is null ? null : new CommandFiles(commands);

    private static bool IsCommand(Request request) => CommandFiles.IsCommandPath(RootPath.Parse(request.Text).Path);

    private async Task<Reply> RunCommandAsync(Request request, CancellationToken cancel)
    {
        if (_commands is null)
            throw new EosException(Errno.NotSupported, "this node does not run commands");
        var text = request.Text;
        var query = text[(text.IndexOf('?', StringComparison.Ordinal) + 1)..];
        return await _commands.OpenAsync(
            // Use the command parser, because a path value may contain '?', which would hide the keys after it.
            ClientFor(new RootPath("/", new CommandKeys(query).All)),
            query,
            RootHost.Format(session.ServerAddress),
            ((OpenOptions)request.UInt16(6)).HasFlag(OpenOptions.ReturnStat),
            cancel
        );
    }

    /// <summary>Handles the queries that EOS mounts, routes and tools send about the instance or a path.</summary>
    private async Task<Reply> HandleEosQueryAsync(RootPath path, CancellationToken cancel)
    {
        var caller = ClientFor(path);
        switch (path.Value("mgm.pcmd"))
        {
            case "is_master":
                return Reply.Text("OK"); // Every node serves the whole namespace.
            case "version" when _commands is not null:
                var option = path.Query.ContainsKey("mgm.version.features") ? "&mgm.option=f" : "";
                var answer = await _commands.RunAsync(
                    caller,
                    $"mgm.cmd=version{option}",
                    RootHost.Format(session.ServerAddress),
                    cancel
                );
                return Reply.Text($"version: retc=0 {Encoding.UTF8.GetString(answer)}");
            case "stat":
                return Reply.Text(StatText.FormatInodeStat(await caller.StatAsync(path.Path, cancel)));
            case "checksum":
                return Reply.Text($"checksum: {(await caller.StatAsync(path.Path, cancel)).Checksum.Hex} retc=0");
            case var other:
                return Reply.Error(RootError.Unsupported, $"mgm.pcmd={other} is not supported");
        }
    }

    /// <summary>Sends part of a command's response with page checksums, as <c>pgread</c> requires.</summary>
    private async Task<Reply?> SendPagesAsync(Request request, ReadOnlyMemory<byte> bytes)
    {
        var at = request.Int64(8);
        do
        {
            var part = bytes[..Math.Min(bytes.Length, ListChunkSize - (int)(at % Pages.Size))];
            bytes = bytes[part.Length..];
            await session.Stream(0).SendPagesAsync(request.StreamId, at, part, bytes.IsEmpty);
            at += part.Length;
        } while (!bytes.IsEmpty);
        return null;
    }

    /// <summary>Serves a read, stat or close of a command response. Returns null for any other request.</summary>
    private Reply? TryServeCommandResponse(Request request) =>
        request.Code switch
        {
            RequestCode.Read or RequestCode.PageRead => _commands?.Read(
                request.Handle,
                request.Int64(8),
                request.Int32(16)
            ),
            RequestCode.Close => _commands?.Close(request.Handle),
            RequestCode.Stat when request.Payload.IsEmpty => _commands?.Stat(
                BinaryPrimitives.ReadUInt32BigEndian(request.Header.Span[16..])
            ),
            _ => null,
        };
}
