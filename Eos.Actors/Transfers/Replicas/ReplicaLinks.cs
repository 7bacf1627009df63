using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Sends the same data to several locations at once, from one buffer.</summary>
internal sealed class ReplicaLinks(ReplicaLink[] links) : IAsyncDisposable
{
    public bool IsEmpty => links.Length == 0;

    /// <summary>Completes when all locations are ready. If one fails, the others are closed.</summary>
    public static async Task<ReplicaLinks> OpenAsync(IEnumerable<Task<ReplicaLink>> links)
    {
        var opening = links.ToArray();
        try
        {
            return new(await Task.WhenAll(opening));
        }
        catch
        {
            foreach (var opened in opening.Where(task => task.IsCompletedSuccessfully))
                await (await opened).DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc cref="ReplicaLink.Write"/>
    public void Write(ReadOnlyMemory<byte> piece)
    {
        foreach (var link in links)
            link.Write(piece);
    }

    /// <inheritdoc cref="ReplicaLink.FlushAsync"/>
    public async ValueTask FlushAsync(CancellationToken cancel)
    {
        foreach (var link in links)
            await link.FlushAsync(cancel);
    }

    /// <inheritdoc cref="ReplicaLink.End"/>
    public void End() => Array.ForEach(links, link => link.End());

    /// <summary>Ends the data, and returns what each location stored once all have responded.</summary>
    public Task<(FsId Fs, PeerReplica Stored)[]> FinishAsync() =>
        Task.WhenAll(links.Select(async link => (link.Fs, await link.FinishAsync())));

    public async ValueTask DisposeAsync()
    {
        foreach (var link in links)
            await link.DisposeAsync();
    }
}
