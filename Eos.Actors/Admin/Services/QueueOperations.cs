using System.Globalization;
using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Queues a job for one file with a service. Fails with EBUSY if the file is already queued.</summary>
/// <param name="describe">Returns the job's text for a file, or an error.</param>
internal sealed class SubmitOperation(
    AdminFacts admin,
    string service,
    string path,
    Func<FileRecord, (string Text, Refusal? Refusal)> describe,
    OperationFacts facts
) : ReplicaOperation(admin.Request.Head, admin.Who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var ((real, found), end) = await FindFileAsync(path);
        if (end is not null)
            return end;

        var file = found.Record;
        var (text, refusal) = describe(file);
        if (refusal is not null)
            return Refuse(refusal, real);
        if (
            await Context.ReadRowsAsync(ServiceRows.Jobs, ServiceRows.Key(service, file.Id, ""), default, 1)
            is not { } there
        )
            return Refuse(Errno.NotSupported, "this instance has no indexes, which the background services require");
        if (there.Rows is [var row] && StoredJob.Codec.Decode(row.Value).By != Op)
            return Refuse(Errno.Busy, $"{real}: already scheduled file");

        var job = new StoredJob(file.Id, "", text, file.Open, Op) { IsSmall = StoredJob.IsOfSmall(file) };
        var change = new RunnerProtocol.ChangeJobs(service, [job], []);
        if (!await RunnerProtocol.SendAsync(Context, change, Facts.Settings.NodePatience))
            return new Unknown(Op, "the master did not respond");
        return new Report(Op, [AdminRecord.Empty.Add("fxid", file.Id.ToString()).Add("job", text)], []);
    }
}

/// <summary>
/// Implements <c>service queue NAME [FXID]</c>, which lists a service's queued jobs, and <c>service clear NAME</c>,
/// which removes them.
/// </summary>
internal sealed class QueueOperation(AdminFacts admin, bool clears, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    private const int PageSize = 300;

    protected override async Task<IFinal> RunAsync()
    {
        var service = admin.Word(0);
        var prefix = ServiceRows.Key(service);
        if (admin.Word(1) is { Length: > 0 } fxid)
        {
            if (!ulong.TryParse(fxid, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number))
                return Refuse(Errno.Invalid, $"'{fxid}' is not a valid fxid");
            prefix = ServiceRows.Key(service, new FileId(number), "");
        }

        // The jobs of one file are never split across pages.
        var from = admin.Request.From;
        var page = await Context.ReadRowsAsync(
            ServiceRows.Jobs,
            prefix,
            from == 0 ? null : ServiceRows.Key(service, new FileId(from), "~"),
            PageSize
        );
        var jobs = page?.Rows.Select(row => StoredJob.Codec.Decode(row.Value)).ToList() ?? [];
        var hasMore = page?.More == true;
        if (hasMore && jobs[0].File != jobs[^1].File && jobs[^1].File is var cut)
            jobs.RemoveAll(job => job.File == cut);

        var removal = new RunnerProtocol.ChangeJobs(service, [], [.. jobs]);
        if (clears && jobs.Count > 0 && !await RunnerProtocol.SendAsync(Context, removal, Facts.Settings.NodePatience))
            return new Unknown(Op, "the master did not respond");

        if (!clears && !hasMore && service == RunnerProtocol.Converter && admin.Word(1).Length == 0)
            jobs.AddRange(await ReadLruConversionsAsync());

        var records = jobs.Select(job =>
            AdminRecord.Empty.Add("fxid", job.File.ToString()).Add("job", job.Text).Add("tries", job.Tries)
        );
        return new Report(
            Op,
            clears ? [] : [.. records],
            clears && !hasMore ? ["info: list cleared"] : [],
            hasMore ? jobs[^1].File.Value : 0
        );
    }

    /// <summary>Returns the LRU service's running conversions, which it does not queue.</summary>
    private async Task<IEnumerable<StoredJob>> ReadLruConversionsAsync() =>
        from status in await ServiceRows.ReadServicesAsync(Context) ?? []
        where status.Name == RunnerProtocol.Lru
        from note in status.Jobs
        where Conversion.IsTextFor(new FileId(note.File), note.Text)
        select new StoredJob(new FileId(note.File), "", note.Text, default, default);
}

/// <summary>Implements <c>ns tracker clear</c>, which makes services abandon their running jobs.</summary>
internal sealed class ReleaseOperation(AdminFacts admin, string[] services, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        if (await ServiceRows.ReadServicesAsync(Context) is null)
            return Refuse(Errno.NotSupported, "this instance has no indexes, which the background services require");

        foreach (var service in services)
        {
            var release = new RunnerProtocol.ChangeJobs(service, [], []) { Releases = true };
            if (!await RunnerProtocol.SendAsync(Context, release, Facts.Settings.NodePatience))
                return new Unknown(Op, "the master did not respond");
        }

        return new Report(Op, [], [$"success: canceled the running jobs of {string.Join(", ", services)}"]);
    }
}
