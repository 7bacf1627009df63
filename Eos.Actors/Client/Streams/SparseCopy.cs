using Eos.Api;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Fills an empty file from a seekable stream, without reading or writing its <see cref="Holes"/>.</summary>
internal static class SparseCopy
{
    private const int BufferSize = 1 << 20;

    /// <summary>Starts over after a transient error. No other writer may change the file meanwhile.</summary>
    /// <param name="empty">The file that must be at the path.</param>
    public static Task RunAsync(
        EosClient client,
        Stream data,
        string holes,
        (string Path, FileId Id) empty,
        CancellationToken cancel
    ) => new UpdateCommit(new Writer(client, data, holes, empty, cancel), ClientRetries.For(client, cancel)).RunAsync();

    private static async Task SendAsync(Stream data, ChangeStream changes, string holes, CancellationToken cancel)
    {
        try
        {
            data.Position = 0;
            await WriteRangesAsync(data, changes, holes, cancel);
            await changes.CommitAsync(cancel);
        }
        finally
        {
            await changes.AbortAsync();
        }
    }

    private static async Task WriteRangesAsync(
        Stream data,
        ChangeStream changes,
        string holes,
        CancellationToken cancel
    )
    {
        var size = data.Length;
        var buffer = new byte[BufferSize];
        foreach (var (start, end) in Holes.Parse(holes).Where(hole => hole.Start < size).Append((size, size)))
        {
            while (data.Position < start && !changes.HasFailed)
            {
                var offset = data.Position;
                var bytes = buffer.AsMemory(0, (int)Math.Min(BufferSize, start - offset));
                await data.ReadExactlyAsync(bytes, cancel);
                if (bytes.Span.ContainsAnyExcept((byte)0)) // Only the largest holes are recorded.
                    await changes.WriteAsync(to => UpdateFrames.WriteAsync(to, offset, bytes, cancel), cancel);
            }
            data.Position = Math.Min(end, size);
        }
        await changes.WriteAsync(to => UpdateFrames.WriteLengthAsync(to, size, cancel), cancel);
    }

    private sealed class Writer(
        EosClient client,
        Stream data,
        string holes,
        (string Path, FileId Id) empty,
        CancellationToken cancel
    ) : IUpdateWriter
    {
        public UpdateKind Kind => UpdateKind.Resize;

        public CommitAttempt? LastAttempt { get; set; }

        public async Task<OpenedAttempt?> OpenAsync(AvoidedFilesystems avoided)
        {
            var update = await client.AskAsync<Redirect>(
                head => new OpenUpdate(head, empty.Path) { Avoided = avoided.ByUpdate },
                cancel
            );

            // The open would follow a link that another user has put at the path.
            if (update.File != empty.Id)
                throw new EosException(Errno.Stale, $"{empty.Path}: was replaced");

            return OpenedAttempt.Of(update, () =>
                SendAsync(data, new ChangeStream(client.DataPorts, update), holes, cancel)
            );
        }

        public ValueTask<bool> TryRecoverAsync(Exception failure) =>
            failure is EosException { Why: Errno.Stale } replaced ? throw replaced : new(false);
    }
}
