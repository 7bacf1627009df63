using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Chooses the import for a source.</summary>
internal static class SourceImport
{
    /// <summary>Copies everything from an S3 server or from EOS.</summary>
    public static async Task CopyAsync(
        ImportContext context,
        ISyncSource source,
        string target,
        CancellationToken cancel
    )
    {
        var version = await context.Client.VersionAsync(cancel);
        if (context.Options is { Checks: true, ComparesChecksums: false })
            context.Check.AddOutOfScope(CheckReport.Contents, "add --checksum to compare them");
        if (source is S3Directory keys)
        {
            if (keys.Prefix.Length > 0)
                throw new EosException(Errno.Invalid, "--all copies whole buckets; use --exclude instead of a prefix");
            await new ServerImport(context, keys.Bucket, EosTree.BucketsOf(version), cancel).RunAsync(target);
        }
        else
        {
            var real = await EosTree.FindRealPathAsync(context.Client, target, cancel);
            if (RemotePath.IsWithin(real, EosTree.BucketsOf(version)))
                throw new EosException(
                    Errno.Invalid,
                    "with --all, the target of a root:// source must not be in a bucket"
                );
            await EosImport.RunAsync(context, (XRootDDirectory)source, real, cancel);
        }

        await context.Quotas.CheckAsync(cancel);
    }

    /// <summary>Counts what an ordinary sync from an S3 or XRootD server has left behind.</summary>
    public static Task SurveyAsync(
        ImportContext context,
        ISyncSource source,
        string target,
        CancellationToken cancel
    ) =>
        context.TryAsync(() =>
            source is S3Directory keys
                ? new BucketImport(context, keys.Bucket, target, cancel).SurveyAsync(keys.Prefix)
                : EosImport.RunAsync(context, (XRootDDirectory)source, target, cancel)
        );
}
