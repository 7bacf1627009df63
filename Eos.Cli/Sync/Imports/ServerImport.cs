using Amazon.S3.Model;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>Imports the bucket that a source names, or all buckets if it names none, and then checks them.</summary>
/// <param name="top">The path of the directory that holds the buckets.</param>
internal sealed class ServerImport(ImportContext context, S3Bucket source, string top, CancellationToken cancel)
{
    public async Task RunAsync(string target)
    {
        var isSingle = source.Name.Length > 0;
        if ((isSingle ? RemotePath.Parent(target) : target.TrimEnd('/')) != top)
            throw new EosException(Errno.Invalid, $"with --all, the target must be {top}{(isSingle ? "/BUCKET" : "")}");

        List<string> names = isSingle ? [source.Name] : await ListBucketsAsync();
        foreach (var name in context.Options.Owners.Buckets.Except(names))
        {
            if (!isSingle || await IsMissingAsync(name))
                throw new EosException(
                    Errno.NoEntry,
                    $"--map names the bucket '{name}', which the source does not have"
                );
        }

        if (!context.Options.IsDryRun)
            await context.Client.CreateBucketsDirectoryAsync(top, cancel);
        using var probe = new S3Probe(source.Client, cancel);
        if (isSingle)
            await context.TryAsync(() =>
                new BucketImport(context, source, target.TrimEnd('/'), cancel).CopyAsync(probe, relative: "")
            );
        else
            await CopyAllAsync(probe, names);

        await context.Removals.RunAsync(cancel);
        if (context.Options.Iam is { } export)
            await context.TryAsync(() => new IamImport(context, source, top, cancel).RunAsync(export, names));
        if (context.Options.Checks)
            await CopyEndpoint.UseAsync(
                context.Client,
                copies =>
                    new ServerCheck(context, probe, copies, source.HasOpaqueETags, cancel).RunAsync(
                        source.Name,
                        target.TrimEnd('/')
                    ),
                cancel
            );
    }

    private async Task CopyAllAsync(S3Probe probe, List<string> names)
    {
        foreach (var name in names.Where(IsIncluded))
        {
            var import = new BucketImport(context, source with { Name = name }, $"{top}/{name}", cancel);
            await context.TryAsync(() => import.CopyAsync(probe, $"/{name}"));
        }

        if (await context.FindAsync(top, cancel) is not null)
            await context.TryAsync(() => CountDeletedBucketsAsync([.. names]));
    }

    /// <summary>Names the copies of this server's former buckets. Like those of empty ones, they are kept.</summary>
    private async Task CountDeletedBucketsAsync(HashSet<string> names)
    {
        await foreach (var entry in context.Client.ListAsync(top, cancel: cancel))
        {
            var path = $"{top}/{entry.Name}";
            if (
                !names.Contains(entry.Name)
                && IsIncluded(entry.Name)
                && await context.FindAsync($"{path}/", cancel) is DirectoryInformation found
                && BucketImport.IsFrom(source, found.Directory)
            )
                context.Check.AddDifference(
                    "buckets only in the copy",
                    path,
                    "was deleted in the source; remove it yourself"
                );
        }
    }

    private bool IsIncluded(string name) => !context.Options.Excludes.Matches($"/{name}", isDirectory: true);

    private async Task<List<string>> ListBucketsAsync()
    {
        var (names, request) = (new List<string>(), new ListBucketsRequest());
        do
        {
            var page = await source.CallAsync("", () => source.Client.ListBucketsAsync(request, cancel), cancel);
            names.AddRange((page.Buckets ?? []).Select(one => one.BucketName));
            request.ContinuationToken = page.ContinuationToken;
        } while (!string.IsNullOrEmpty(request.ContinuationToken));
        return names;
    }

    private async Task<bool> IsMissingAsync(string name)
    {
        try
        {
            await (source with { Name = name }).RequireAsync(cancel);
            return false;
        }
        catch (EosException refusal)
        {
            return refusal.Why == Errno.NoEntry;
        }
    }
}
