using Eos.Kernel;
using Eos.Operations;
using static Eos.Admin.NodeAdminProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Forwards <c>qdb</c>, <c>backup</c> and <c>node token|replace</c> through <see cref="NodeAdminProtocol"/>.
/// </summary>
internal static class NodeAdminVerbs
{
    private const string NoLeader = "the leader of the metadata store did not respond",
        NoMember = "no matching node with the role qdb responded",
        NoHost = "the nodes of this instance are embedded in an application, which must add and replace them";

    public static readonly AdminVerb[] All =
    [
        new("qdb", "ls", AdminRight.Administrator, f => Forward(f, Errno.TryAgain, NoLeader)),
        .. from verb in new[] { "add", "promote", "demote", "rm" }
        select new AdminVerb("qdb", verb, AdminRight.Root, f => Forward(f, Errno.TryAgain, NoLeader)),
        new("qdb", "lead", AdminRight.Root, f => Forward(f, Errno.NoEntry, NoMember)),
        new("node", "token", AdminRight.Root, f => Forward(f, Errno.NotSupported, NoHost)),
        new("node", "replace", AdminRight.Root, f => Forward(f, Errno.NotSupported, NoHost)),
        new("backup", "", AdminRight.Root, f => Forward(f, Errno.NoEntry, NoMember)),
        new("backup", "verify", AdminRight.Root, f => Forward(f, Errno.NoEntry, NoMember)),
        new("backup", "ls", AdminRight.Administrator, f =>
            AdminVerdict.Look(BackupNote.Prefix, rows =>
                AdminVerdict.Rows(BackupNote.Read(rows).Select(note => note.ToRecord(f.Now)))
            )
        ),
    ];

    /// <summary>Forwards the command. Fails with <c>why</c> and <c>text</c> if no node accepts it.</summary>
    public static AdminVerdict Forward(AdminFacts f, Errno why, string text) =>
        AdminVerdict.Run(facts => new ForwardToNodeOperation(f, new Refusal(why, text), facts));

    private sealed class ForwardToNodeOperation(AdminFacts admin, Refusal unanswered, OperationFacts facts)
        : Operation(admin.Request.Head, admin.Who, facts)
    {
        /// <summary>The timeout per attempt. Two attempts fit in the default request deadline.</summary>
        private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(9);

        protected override async Task<IFinal> RunAsync() =>
            (await AskAsync(isFirst: true) ?? await AskAsync(isFirst: false)) switch
            {
                Answer answer => new Report(Op, answer.Records, answer.Lines),
                NodeAdminProtocol.Failed failed => Refuse(failed.Why, failed.Text),
                _ => Refuse(unanswered),
            };

        private async Task<INodeReply?> AskAsync(bool isFirst)
        {
            var request = admin.Request;
            var order = new Order(request.Noun, request.Verb, request.Arguments, request.Options, isFirst);
            var replies = await Context.AskNodesAsync(Name, order, Timeout, reply => reply is not NotMine, isFirst);
            return replies.FirstOrDefault(reply => reply is not NotMine);
        }
    }
}
