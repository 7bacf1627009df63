namespace Eos.Program;

/// <summary>Where the instances of this user are, unless a command names a folder.</summary>
/// <param name="Folder">Has the default instance, and the name of the one that was started last.</param>
/// <param name="Checkout">The sources whose script has called this program; null: it is installed.</param>
internal sealed record Home(string Folder, string? Checkout)
{
    /// <summary>The data folder of the package's service.</summary>
    public const string ServiceData = "/var/lib/eos";

    public static Home OfThisUser { get; } =
        Variable("EOS_CHECKOUT") is { } checkout
            ? new(Path.Combine(checkout, ".eos"), checkout)
            : new(Path.Combine(Variable("XDG_STATE_HOME") ?? Path.Combine(UserFolder, ".local", "state"), "eos"), null);

    /// <summary>How the user calls this program.</summary>
    public string Command => Checkout is null ? "eos" : "./eos";

    /// <summary>For an instance that may be new.</summary>
    public string DefaultData => Path.GetFullPath(Variable("EOS_DATA") ?? Path.Combine(Folder, "data"));

    /// <summary>For one that is there: as the environment says, else the one that was started last.</summary>
    public string CurrentData =>
        Variable("EOS_DATA") is null && TextFile.Read(CurrentFile) is { } current ? current : DefaultData;

    /// <summary>For `eos server` without `--data`: the package's folder, for its user; null: there is none.</summary>
    public string? ServerData => Variable("EOS_DATA") ?? (Environment.UserName == "eos" ? ServiceData : null);

    private static string UserFolder =>
        Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);

    private string CurrentFile => Path.Combine(Folder, "current");

    /// <summary>Null: it is not set, or empty.</summary>
    public static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    /// <summary>
    /// Later commands use that instance. A service whose home is its data folder has no use for that.
    /// </summary>
    public void MakeCurrent(string data)
    {
        if (Folder.StartsWith(data + Path.DirectorySeparatorChar, StringComparison.Ordinal))
            return;
        try
        {
            Directory.CreateDirectory(Folder);
            TextFile.Write(CurrentFile, data);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"eos: other commands find this instance by EOS_DATA={data} only: {e.Message}");
        }
    }
}
