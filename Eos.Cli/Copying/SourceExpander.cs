using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>
/// Expands wildcards in the sources of a copy. A source that exists under its literal name is not expanded.
/// </summary>
internal static class SourceExpander
{
    public static async Task<List<TransferPath>> ExpandAsync(
        EosClient client,
        IEnumerable<TransferPath> typed,
        CancellationToken cancel
    )
    {
        var found = new List<TransferPath>();
        foreach (var place in typed)
        {
            if (place.Kind == TransferPathKind.Stream || !Glob.IsPattern(place.Path))
                found.Add(place);
            else if (place.Kind == TransferPathKind.Local)
                found.AddRange(Local(place));
            else
                found.AddRange(
                    (await GlobExpander.PathsAsync(client, place.Path, globbing: true, cancel)).Select(path =>
                        place with
                        {
                            Path = path,
                        }
                    )
                );
        }
        return found;
    }

    private static IEnumerable<TransferPath> Local(TransferPath place)
    {
        if (File.Exists(place.Path) || Directory.Exists(place.Path))
            return [place];
        var folder = Path.GetDirectoryName(place.Path) is { Length: > 0 } above ? above : ".";
        var found = Directory.Exists(folder)
            ? new DirectoryInfo(folder)
                .EnumerateFileSystemInfos()
                .Where(e => Glob.IsMatch(Path.GetFileName(place.Path), e.Name))
                .OrderBy(e => e.Name, StringComparer.Ordinal)
                .Select(e => place with { Path = Path.Combine(folder, e.Name) })
                .ToList()
            : [];
        return found.Count > 0 ? found : throw new EosException(Errno.NoEntry, $"no match for {place}");
    }
}
