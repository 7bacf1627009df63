using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Removes a bucket's expired objects and uploads by its lifecycle rules, as the bucket's owner.</summary>
internal sealed class BucketExpiryJob(WalkedDirectory bucket, JobStart start)
    : Operation(start.Head, OwnerOf(bucket.Record, start.Facts), start.Facts)
{
    private readonly KeyAddress _bucketAddress = new($"{bucket.Path}", bucket.Record.Id, "");
    private Refusal? _failure;

    protected override async Task<IFinal> RunAsync()
    {
        var (isBucket, unread) = await new BucketFinder(Facts, Context).IsBucketAsync(bucket.Path, bucket.Record);
        if (!isBucket)
            return new JobResult(Op, (unread as Refused)?.Refusal);

        ExpiryPlan plan;
        try
        {
            var (rules, error) = ExpiryRule.ParseStored(bucket.Record.Attributes[ObjectAttributes.Lifecycle]);
            _failure = error is null ? null : error with { Text = $"{bucket.Path}: {error.Text}" };
            plan = new(rules, ObjectAttributes.VersioningOf(bucket.Record), Facts.ExpiryTime.ToDateTimeOffset());
        }
        catch (EosException wrong)
        {
            return Refuse(wrong.Why, $"{bucket.Path}: {wrong.Message}");
        }

        return await RemoveKeysAsync(plan) ?? await RemoveUploadsAsync(plan) ?? new JobResult(Op, _failure);
    }

    private static VirtualIdentity OwnerOf(DirectoryRecord directory, OperationFacts facts)
    {
        var (uid, gid) = TeamBuckets.LenderOf(directory);
        var name = facts.Users().User(uid);
        var caller = new Caller(uid, gid) { Gids = facts.Users().Memberships(name) };
        return RecycleBin.Keeper with { Caller = caller, Name = name, Uids = [caller.Uid] };
    }

    /// <returns>The response that stopped the listing, or null if all keys were processed.</returns>
    private async Task<IFinal?> RemoveKeysAsync(ExpiryPlan plan)
    {
        for (KeyRange? range = new("", "", KeyOrder.MaxRows, WithVersions: true); range is not null; )
        {
            var answer = await new ListKeysOperation(new ListKeys(start.Head, _bucketAddress, "", range), Who, Facts)
            {
                FlushesMounts = false,
            }.RunAsync(Context);
            if (answer is not KeyListing page)
                return answer;
            var rows = page.Next is null ? page.Rows.Append<KeyRow?>(null) : page.Rows.AsEnumerable<KeyRow?>();
            foreach (var (key, change) in rows.SelectMany(plan.Take))
                await RunRemovalAsync(head => new ChangeKeyOperation(
                    new ChangeKey(head, _bucketAddress with { Key = key }, change),
                    Who,
                    Facts
                ));
            range = page.Next is { } next ? next with { Limit = KeyOrder.MaxRows } : null;
        }

        return null;
    }

    private async Task<IFinal?> RemoveUploadsAsync(ExpiryPlan plan)
    {
        var answers = PageReader.ReadAsync(
            "",
            after =>
                new ListUploadsOperation(new ListUploads(start.Head, _bucketAddress, after), Who, Facts).RunAsync(
                    Context
                ),
            answer => answer is UploadListing { More: true } page ? page.Rows[^1].Id : null
        );
        await foreach (var answer in answers)
        {
            if (answer is not UploadListing page)
                return answer;
            foreach (var upload in page.Rows.Where(plan.HasExpired))
                await RunRemovalAsync(head => new DropUploadOperation(
                    new DropUpload(head, _bucketAddress with { Key = upload.Key, Upload = upload.Id }),
                    Who,
                    Facts
                ));
        }

        return null;
    }

    /// <summary>Runs one removal. Objects that have since changed or are locked are skipped without an error.</summary>
    private async Task RunRemovalAsync(Func<Head, Operation> part)
    {
        var answer = await WithOwnIdAsync(call => part(HeadOf(call)).RunAsync(Context));
        if (
            answer is not Refused refused
            || refused is { Why: not (Errno.Stale or Errno.NoEntry), Reason: not ErrorReason.ObjectLock }
        )
            _failure ??= JobResult.Of(answer).Failure;
    }
}
