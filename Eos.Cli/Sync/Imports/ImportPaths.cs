using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>The paths of an entry in the source, in the target, and below the top of the tree.</summary>
internal sealed record ImportPaths(string From, string To, string Relative)
{
    public ImportPaths Child(string name) =>
        new(RemotePath.Join(From, name), RemotePath.Join(To, name), $"{Relative}/{name}");
}
