using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Builds the replies and event stamps that rules produce for a command.</summary>
internal static class CommandReplies
{
    /// <summary>Rejects the command without changing anything.</summary>
    public static Decision Refuse(this ICommand c, Errno why, string text) =>
        Decision.Answer(new Refused(c.Directory, c.Call.Op, why, text));

    /// <inheritdoc cref="Refuse(ICommand, Errno, string)"/>
    public static Decision Refuse(this ICommand c, Refusal refusal) =>
        Decision.Answer(new Refused(c.Directory, c.Call.Op, refusal.Why, refusal.Text) { Reason = refusal.Reason });

    public static Done Done(this ICommand c) => new(c.Directory, c.Call.Op);

    /// <summary>Creates the stamp for the command's events.</summary>
    public static Stamp StampAt(this ICommand c, Facts facts) => new(c.Call.Op, c.Call.AnsweredBelow, facts.Now);
}
