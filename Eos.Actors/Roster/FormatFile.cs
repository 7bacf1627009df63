using System.Globalization;
using System.Text;
using Eos.Kernel;

namespace Eos.Roster;

/// <summary>
/// The file `format` in a data folder: the newest format that anything in the folder may have. A program that does not
/// know it stops before it reads the rest.
/// </summary>
internal sealed class FormatFile(string folder)
{
    private readonly string _path = Path.Combine(folder, "format");

    /// <summary>0: the folder is new, or of a release without this file.</summary>
    /// <exception cref="EosException">EBADMSG: the file holds no number.</exception>
    public int Read()
    {
        if (!File.Exists(_path))
            return 0;
        return int.TryParse(File.ReadAllText(_path), CultureInfo.InvariantCulture, out var format) && format > 0
            ? format
            : throw new EosException(Errno.BadMessage, $"{_path} holds no number: copy it from another node");
    }

    /// <exception cref="EosException">ENOTSUP: this build does not know the folder's format.</exception>
    public void Check()
    {
        if (Read() is > 0 and var format && Levels.OfThisBuild.Check(format, $"the data folder {folder}") is { } no)
            throw new EosException(no.Why, no.Text);
    }

    /// <exception cref="IOException">It has the earlier format or this one.</exception>
    public void Write(int format) => StableStorage.WriteFile(_path, Encoding.ASCII.GetBytes($"{format}\n"));
}
