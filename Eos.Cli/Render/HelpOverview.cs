using System.CommandLine;

namespace Eos.Cli.Render;

/// <summary>Writes <c>eos --help</c>: one screen of everyday commands, and then all commands by task.</summary>
internal static class HelpOverview
{
    private const string Everyday = """
        Usage: eos [options] COMMAND ...    ('eos help COMMAND' explains a command)

        Everyday commands:
          login URL                      Log in to an instance.
          mount DIR --my                 Show your home, teams and shares in DIR.
          ls -l PATH                     List a directory, such as /~ (your home).
          cp -r FROM TO                  Upload or download files.
          sync FROM TO                   Copy only what has changed.
          mkdir, mv, rm, cat, find, du   Work with files, as in a shell.
          share add PATH --with NAME     Share with a user or team.
          share add PATH --link          Share with people who have no account.
          share ls                       List what you share and receive.
          permissions who PATH           Show who has access.
          recycle restore PATH           Undo a deletion.
          file versions PATH             List the earlier versions of a file.
          snapshot history PATH          Find an earlier state in the snapshots.
          quota left                     Show how much space you have left.
          console                        Get a link to the web console.

        Without a command, eos starts an interactive shell.
        """;

    private static readonly (string Title, string Names)[] Groups =
    [
        ("Files", "ls cp sync cat mkdir mv ln touch rm rmdir stat find du fileinfo file attr evict"),
        ("Sharing and permissions", "share permissions chmod chown acl token"),
        ("Undoing changes", "recycle snapshot"),
        ("Your account", "login logout whoami member password s3 quota console"),
        ("Managing users", "user team sso vid access who accounting"),
        ("Managing storage", "df fs node group space geosched convert fsck inspector tracker"),
        ("Managing the instance", "config service upgrade backup key encryption network ns qdb map motd"),
        ("Monitoring", "health top io fusex version debug rtlog test"),
        ("Other sites and programs", "site mirror route tree changes webhook"),
        ("The interactive shell", "help cd pwd source role json silent timing history clear reconnect license quit"),
    ];

    public static void Write(Command root, TextWriter output)
    {
        output.WriteLine(Everyday);
        var commands = root.Subcommands.ToLookup(command => command.Name);
        foreach (var (title, names) in Groups)
        {
            output.WriteLine($"\n{title}:");
            foreach (var command in names.Split(' ').SelectMany(name => commands[name]))
                output.WriteLine($"  {command.Name, -12} {command.Description?.Split(". ")[0].TrimEnd('.')}.");
        }

        output.WriteLine("\nOptions:");
        foreach (var option in root.Options.Where(one => !one.Hidden))
        {
            var aliases = string.Join(", ", option.Aliases.Append(option.Name).Distinct());
            output.WriteLine($"  {aliases + UsageText.ValueOf(option), -30} {option.Description}");
        }
    }
}
