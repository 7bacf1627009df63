using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Executes the outcome of an admin command: replies, fails, or changes the configuration.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AdminOperation(Administer request, AdminVerdict verdict, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    /// <summary>The max size of one part of a report, in characters, so that it fits in a message.</summary>
    internal const int PartSize = 60_000;

    /// <summary>Whether the caller chose the keys. Other commands store defaults, which get no warning.</summary>
    private bool SetsKeys => request.Verb is "config" or "txgw" or "proxygroupadd";

    /// <summary>Commands for the storage end no access, and nodes send them before they can store a summary.</summary>
    private bool MayRevoke => request.Noun is not ("fs" or "node" or "group" or "space");

    /// <summary>Creates the command's own operation if it has one, or else a generic one.</summary>
    public static Operation Create(Administer request, VirtualIdentity who, OperationFacts facts)
    {
        if (facts.HeldReports.Find(request.Cursor, who.Uid) is { } held)
            return new AdminOperation(request, new AdminVerdict.Tell(held.Records, held.Lines), who, facts);

        var verdict = AdminTable.Decide(
            new AdminFacts(request, who, facts.Instance(), facts.View(), facts.Now, facts.Settings)
            {
                Users = facts.Users(),
                Sessions = facts.Sessions,
                Endpoints = facts.Endpoints(),
                TokenSigners = () => IssuedToken.SignersOf(facts),
                Format = facts.Format,
            }
        );
        return verdict is AdminVerdict.Start start
            ? start.Operation(facts)
            : new AdminOperation(request, verdict, who, facts);
    }

    /// <summary>Returns the part of a long report that starts at the requested row. Records precede lines.</summary>
    public static Report Part(Administer request, ImmutableArray<AdminRecord> records, ImmutableArray<string> lines)
    {
        var at = (int)Math.Min(request.From, (ulong)int.MaxValue);
        var room = PartSize;
        var ownRecords = ImmutableArray.CreateBuilder<AdminRecord>();
        var ownLines = ImmutableArray.CreateBuilder<string>();
        for (; at < records.Length + lines.Length; at++)
        {
            room -= at < records.Length ? SizeOf(records[at]) : SizeOf(lines[at - records.Length]);
            if (room < 0 && ownRecords.Count + ownLines.Count > 0)
                break;
            if (at < records.Length)
                ownRecords.Add(records[at]);
            else
                ownLines.Add(lines[at - records.Length]);
        }
        return new Report(
            request.Head.Op,
            ownRecords.ToImmutable(),
            ownLines.ToImmutable(),
            at < records.Length + lines.Length ? (ulong)at : 0
        );
    }

    /// <summary>Returns a part of a report that was computed as a whole, and holds it for the next parts.</summary>
    internal static Report Part(Administer request, HeldReport whole, OperationFacts facts)
    {
        var part = Part(request, whole.Records, whole.Lines) with { UsesCursor = request.AcceptsCursor };
        if (request is { AcceptsCursor: true, Limit: 0 } && part.Next != 0)
            return part with { Cursor = facts.HeldReports.Hold(request.Cursor, whole) };

        facts.HeldReports.Release(request.Cursor, whole.Uid);
        return part;
    }

    /// <inheritdoc cref="Part(Administer, HeldReport, OperationFacts)"/>
    internal static Report Part(
        AdminFacts admin,
        OperationFacts facts,
        ImmutableArray<AdminRecord> records,
        ImmutableArray<string> lines
    ) => Part(admin.Request, new HeldReport(admin.Who.Uid, records, lines), facts);

    internal static int SizeOf(AdminRecord record) => record.Pairs.Sum(pair => pair.Key.Length + pair.Value.Length + 8);

    internal static int SizeOf(string line) => line.Length + 4;

    protected override async Task<IFinal> RunAsync()
    {
        var end = verdict;
        while (true)
        {
            switch (end)
            {
                case AdminVerdict.ReadCounts read:
                    var counts = await Context.ReadCountsAsync(read.Request);
                    end = AdminVerdict.Rows(counts.Records);
                    break;
                case AdminVerdict.Survey survey:
                    var answers = await Context.AskNodesAsync(
                        survey.Actor,
                        survey.Message,
                        Facts.Settings.NodePatience,
                        survey.Enough,
                        survey.OnlyHere
                    );
                    end = survey.Decide(answers);
                    break;
                case AdminVerdict.Read read:
                    var reply = await Context.AskInstanceAsync(new InstanceProtocol.ReadRows(read.Prefix));
                    if (reply is not InstanceProtocol.Rows rows)
                        return new Unknown(
                            Op,
                            "the configuration could not be read: the metadata store does not respond"
                        );
                    end = read.Decide(rows.Values);
                    break;
                case AdminVerdict.Consult consult:
                    if (await ConsultAsync(consult) is not { } decided)
                        return new Unknown(Op, "the metadata store does not respond");
                    end = decided;
                    break;
                case AdminVerdict.Alter alter:
                    var warning = SetsKeys ? Views.IneffectiveSettings.WarnOf(alter.Revise(Facts.Instance())) : "";
                    return await ChangeOnceAsync(alter.Revise, MayRevoke)
                        ?? new Report(Op, [], alter.Lines) { Warning = warning };
                case AdminVerdict.AlterInParts parts:
                    return await ChangeUntilDoneAsync(parts.Revise, MayRevoke) ?? new Report(Op, [], [parts.Line]);
                case AdminVerdict.Tell tell:
                    return Part(request, new HeldReport(Who.Uid, tell.Records, tell.Lines), Facts);
                case AdminVerdict.Finished finished:
                    return finished.Part;
                case AdminVerdict.Start start:
                    return await start.Operation(Facts).RunAsync(Context);
                case AdminVerdict.No no:
                    return Refuse(no.Why);
                default:
                    throw new InvalidOperationException($"unhandled verdict {end.GetType().Name}");
            }
        }
    }

    /// <summary>Evaluates a command against the current roster. Returns null if the outcome is unknown.</summary>
    private async Task<AdminVerdict?> ConsultAsync(AdminVerdict.Consult consult)
    {
        if (Facts.Roster() is null)
            return AdminVerdict.Refuse(Errno.NotSupported, "an embedded instance has no node list");
        while (await Context.ReadRosterAsync() is { } roster)
        {
            var decided = consult.Decide(roster);
            if (decided is not AdminVerdict.Amend amend)
                return decided;
            if (amend.Check is { } check && await check(Facts).RunAsync(Context) is Refused refused)
                return AdminVerdict.Refuse(refused.Refusal);

            var stale = Revision.Refuse(Errno.Stale, "the roster has changed");
            var change = new InstanceProtocol.Change(Op, now =>
                now.Version == roster.Version ? amend.Revise(now) : stale
            );
            switch (await Context.AskInstanceAsync(change with { MayRevoke = MayRevoke }))
            {
                case InstanceProtocol.Changed:
                    return amend.Then;
                case InstanceProtocol.NotChanged { Refusal: { Why: not Errno.Stale } refusal }:
                    return new AdminVerdict.No(refusal);
                case InstanceProtocol.NotKnown:
                    return null;
            }
        }
        return null;
    }
}
