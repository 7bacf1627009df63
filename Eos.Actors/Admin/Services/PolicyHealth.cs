using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Admin;

/// <summary>The warnings about bucket policies, and when all buckets were read, or 0 if some were not.</summary>
internal sealed record PolicyProblems(Instant ReadAt, ImmutableArray<HealthProblem> Problems);

/// <summary>
/// Finds the stored bucket policies with a Deny that cannot apply, or with an ambiguous date. It loads no directory,
/// and skips those that do not respond, because <c>eos health</c> must work during an outage.
/// </summary>
internal sealed class PolicyHealth(IOperationContext context, OperationFacts facts)
{
    /// <summary>How long a node's periodic health check reuses a result.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(1);

    private readonly string _buckets = ObjectNames.BucketsOf(facts.Settings.Instance);

    /// <summary>Whether a directory has not responded. The search then ends, to bound its time.</summary>
    private bool _hasTimedOut;

    public async Task<PolicyProblems> ReadAsync()
    {
        var problems = new List<HealthProblem>();
        if (await ResolveAsync(_buckets) is { } top)
            await AddProblemsAsync(top, problems);
        return new(_hasTimedOut ? default : facts.Now, [.. problems]);
    }

    private async Task AddProblemsAsync(DirectoryId top, List<HealthProblem> problems)
    {
        var pages = Listings.ReadAsync(after => AskAsync(new Peek(top, facts.NewOp(), after, EntryPages.MaxEntries)));
        await foreach (var page in pages)
        {
            if (page is null)
                break;
            foreach (var some in page.Entries.Chunk(facts.Settings.WalkWidth))
            foreach (var (entry, policy) in some.Zip(await Task.WhenAll(some.Select(ReadPolicyAsync))))
                problems.AddRange(policy is null ? [] : await CheckAsync(entry.Name, policy));
            context.NoteProgress();
        }
    }

    private async Task<IEnumerable<HealthProblem>> CheckAsync(string bucket, BucketPolicy policy)
    {
        var lookup = PolicyValidator.AddSystemUsersAsync(policy, facts.Users());
        if (!lookup.IsCompleted)
            await context.WaitAsync(lookup);
        return from error in PolicyValidator.FindErrors(policy, await lookup)
            where !error.Statement.Allows || PolicyValidator.HasAmbiguousDate(error.Statement)
            let kind = error.Statement.Allows ? "an Allow" : "a Deny"
            select new HealthProblem(
                HealthLevel.Warning,
                "buckets",
                $"the policy of bucket {bucket} has {kind} that does not work as written, in {error.Text}",
                "Have the bucket's owner store a corrected policy. The rest of the policy is enforced."
            );
    }

    private async Task<BucketPolicy?> ReadPolicyAsync(DirectoryEntry entry)
    {
        var directory = entry switch
        {
            ChildEntry child => child.Id,
            FileEntry { File: { IsLink: true, Link: var target } } => await ResolveAsync(
                target.StartsWith('/') ? target : $"{_buckets}/{target}"
            ),
            _ => null,
        };
        return directory is { } id && await PeekAsync(id, "", 1) is { } page ? BucketPolicy.Of(page.Self) : null;
    }

    /// <summary>Returns the directory at a path without symbolic links, or null if there is none.</summary>
    private async Task<DirectoryId?> ResolveAsync(string text)
    {
        if (EosPath.Parse(text).Path is not { } path)
            return null;

        var directory = DirectoryId.Root;
        foreach (var name in path.Names)
        {
            var lookup = new Lookup(directory, facts.NewOp(), name, null) { InSleep = true };
            if (await AskAsync(lookup) is not Found { Entry: ChildEntry child })
                return null;
            directory = child.Id;
        }

        return directory;
    }

    private async Task<Page?> PeekAsync(DirectoryId directory, string after, uint limit) =>
        await AskAsync(new Peek(directory, facts.NewOp(), after, limit)) as Page;

    private async Task<IReply?> AskAsync(IForDirectory query)
    {
        var reply = _hasTimedOut ? null : await context.AskDirectoryAsync(query, QueryTimeout);
        _hasTimedOut |= reply is null;
        return reply;
    }
}
