using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>A file as it was at one time, and the client with which the caller can read it.</summary>
internal record FileSnapshot(EosClient Client, string Path, FileRecord File)
{
    public long Size => (long)File.Content.Size;

    /// <summary>The data location if the lookup also opened this version; otherwise null.</summary>
    public Redirect? Opened
    {
        get => field is not null && IsSameVersion(field) ? field : null;
        init;
    }

    /// <summary>Opens this version for reading. Fails with ESTALE if the file has changed or been removed.</summary>
    public async Task<Redirect> OpenAsync(CancellationToken cancel) =>
        await OpenCurrentAsync([], cancel) is var place && IsSameVersion(place)
            ? place
            : throw new EosException(Errno.Stale, $"{Path} was replaced");

    /// <summary>Copies a range of this version, or all of it if the range is null. Appends have no effect.</summary>
    public Task CopyToAsync(Stream target, ByteRange? range, CancellationToken cancel) =>
        CopyToAsync(target, range, known: null, cancel);

    /// <param name="known">The location to try first, if any.</param>
    protected Task CopyToAsync(Stream target, ByteRange? range, Redirect? known, CancellationToken cancel)
    {
        if (Size == 0)
            return Task.CompletedTask;

        var download = Client.CreateDownload(Path, range, excluded =>
            known is not null && excluded.IsEmpty ? Task.FromResult(known) : OpenCurrentAsync(excluded, cancel)
        );
        download.Version = ReadVersion.Of(File);
        return download.RunAsync(target, null, cancel);
    }

    /// <summary>Opens whichever version the path has now. Fails with ESTALE if it has none.</summary>
    protected async Task<Redirect> OpenCurrentAsync(ImmutableArray<FsId> excluded, CancellationToken cancel)
    {
        try
        {
            return await Client.OpenReadAsync(Path, excluded, cancel: cancel);
        }
        catch (EosException gone) when (gone.Why is Errno.NoEntry or Errno.IsADirectory or Errno.NotADirectory)
        {
            throw new EosException(Errno.Stale, gone.Message);
        }
    }

    protected bool IsSameVersion(Redirect place) => place.File == File.Id && place.Open == File.Open;
}
