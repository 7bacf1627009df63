namespace Eos.Cli.Sync;

internal sealed record SyncOptions(int Jobs, OwnerMap Owners)
{
    public bool Deletes { get; init; }

    public bool ComparesChecksums { get; init; }

    public bool IsDryRun { get; init; }

    public bool Widens { get; init; }
}
