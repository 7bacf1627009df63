using Akka.Event;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>
/// Logs the commands that change accounts or credentials with their callers, and wrong WebDAV passwords. Mutable; owned
/// by one gateway.
/// </summary>
internal sealed class AccountLog(IClock clock, ILoggingAdapter log)
{
    /// <summary>The options whose values are logged. Others may be secrets, so only their names are.</summary>
    private static readonly string[] PublicOptions = (
        "user group owner uid gid email home directory quota files id path permission expires bucket prefix team "
        + "issuer audience subject days"
    ).Split(' ');

    private readonly FailedLogins _failures = new(clock, line => log.Warning("{0}", line));
    private readonly Dictionary<OpId, Lines> _running = [];

    /// <summary>The text for each outcome of a command.</summary>
    /// <param name="Refused">Null if a failure is not logged. It has no arguments, as they may be secrets.</param>
    internal sealed record Lines(string Done, string? Refused);

    /// <summary>Returns the lines for a request, or null if it changes no account.</summary>
    public static Lines? Describe(IRequest request, VirtualIdentity who, AccountTable accounts)
    {
        if (request is not Administer command)
            return null;
        if (command.Noun == "login")
            return DescribeLogin(command, accounts);
        if (!ChangesAccount(command))
            return null;

        var name = $"{command.Noun} {command.Verb}".TrimEnd();
        var options = command.Options.Select(option =>
            option.Value.Length > 0 && PublicOptions.Contains(option.Key)
                ? $"--{option.Key}={option.Value}"
                : $"--{option.Key}"
        );
        var role = who.Principal is null ? "" : $" as={PlainText.Value(who.Name)}";
        var caller = $"by={PlainText.Value((who.Principal ?? who).Name)}{role} host={PlainText.Value(who.Host)}";
        return new(
            $"{caller} command={Quoted(string.Join(' ', [name, .. command.Arguments, .. options]))}",
            who.Uid == VirtualIdentity.NobodyId ? null : $"{caller} command={Quoted(name)}"
        );
    }

    /// <summary>Records a request whose credentials were rejected.</summary>
    public void Reject(Claim claim, Refusal why, UserBook users)
    {
        if (claim.Login.Split(':', 2) is [var user, _])
            _failures.Add("webdav", user, users, claim.Host, why.Text);
    }

    public void Begin(IRequest request, VirtualIdentity who, AccountTable accounts)
    {
        if (Describe(request, who, accounts) is { } lines)
            _running[request.Head.Op] = lines;
    }

    public void End(GatewaySignals.Finished done)
    {
        if (!_running.Remove(done.Op, out var lines))
            return;
        if (done.IsDone)
            log.Info("account changed: {0}", lines.Done);
        else if (lines.Refused is { } line && done.Why == Errno.None)
            log.Info("account change with an unknown outcome: {0}", line);
        else if (lines.Refused is not null)
            log.Info("account change refused: {0} reason={1}", lines.Refused, PlainText.Quoted(done.Why.Text()));
    }

    private static bool ChangesAccount(Administer command) =>
        (command.Noun, command.Verb) switch
        {
            ("user", "ls" or "show" or "names" or "credentials" or "followed") or ("team", "ls") => false,
            ("sso", var verb) => verb != "status",
            ("user" or "team" or "macaroon", _) or ("password", "new" or "rm") or ("quota", "buckets") => true,
            ("console", "link" or "logout") => true,
            ("s3", "key" or "trust") => command.Arguments is ["add" or "add-extended" or "rotate" or "rm", ..],
            ("vid", "set" or "rm") => command.Arguments is ["membership", ..],
            ("token", _) => !command.Options.ContainsKey("token"),
            _ => false,
        };

    /// <summary>Describes a step that an endpoint runs as root for a user. The endpoint logs its failure.</summary>
    private static Lines? DescribeLogin(Administer command, AccountTable accounts)
    {
        var invited = InvitationCode.NamedUser(Option("code"), accounts)?.Name;
        var (user, action) = command.Verb switch
        {
            "accept" => (invited, "accept invitation"),
            "change" => (command.Arguments.FirstOrDefault(), "password change"),
            "bind" when accounts.UserOfSubject(Option("subject")) is null => (
                invited ?? (Option("email").Length > 0 ? Option("email") : Option("name")),
                $"bind single sign-on {Option("subject")}"
            ),
            _ => (null, ""),
        };
        return user is null
            ? null
            : new($"by={PlainText.Value(user)} host={PlainText.Value(Option("host"))} command={Quoted(action)}", null);

        string Option(string name) => command.Options.GetValueOrDefault(name, "");
    }

    private static string Quoted(string text) => PlainText.Quoted(LogbookRules.Plain(text));
}
