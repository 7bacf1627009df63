using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>s3 public ls</c> and <c>s3 public on</c>. Both fail if a bucket cannot be read, so that the switch
/// never publishes a bucket that it has not named.
/// </summary>
internal sealed class PublicBucketsOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    private const int MaxNamed = 100;

    protected override async Task<IFinal> RunAsync()
    {
        var (found, end) = await FindPublicAsync();
        if (end is not null)
            return end;
        if (admin.Word(0) == "ls")
            return AdminOperation.Part(admin, Facts, [.. found], []);

        var names = string.Join(", ", found.Take(MaxNamed).Select(one => $"{one["name"]} (of {one["owner"]})"));
        if (found.Count > MaxNamed)
            names += $" and {found.Count - MaxNamed} more, which 'eos s3 public ls' lists";
        if (found.Count > 0 && !Facts.Vid.AllowsPublicBuckets && !admin.Has("yes"))
            return Refuse(Errno.NotPermitted, $"this would publish {names}; to confirm, repeat it with --yes");

        var failure = await ChangeInstanceAsync(_ =>
            Revision.None.And(VidBook.Section, VidBook.PublicBucketsKey, "on")
        );
        var line = $"success: public buckets are on{(found.Count > 0 ? $": {names}" : "")}";
        return failure ?? AdminOperation.Part(admin, Facts, [], [line]);
    }

    private async Task<Result<List<AdminRecord>>> FindPublicAsync()
    {
        var (finder, records) = (new BucketFinder(Facts, Context), new List<AdminRecord>());
        var (entries, end) = await finder.ReadAllAsync();
        if (end is not null)
            return new(end);
        foreach (var entry in entries)
        {
            (var bucket, end) = await finder.OpenAsync(entry);
            if (end is not null)
                return new(end);
            if (bucket is not null && PublicBuckets.AdmitsAnonymous(bucket.Record))
                records.Add(ListBucketsOperation.RecordOf(entry.Name, bucket.Record, admin.Users));
        }

        return records;
    }
}
