namespace Eos.Roster;

/// <summary>Recognizes the moment in which a group has two voters because it grows from one to three.</summary>
internal sealed class VoterGrowth
{
    /// <summary>The max number of polls between the two promotions, which are normally a second apart.</summary>
    private const int MaxPolls = 10;

    private int _pollsLeft;

    /// <summary>Takes the number of voters at a poll, and returns whether a third one is expected.</summary>
    public bool Observe(int voters)
    {
        var isGrowing = voters == 2 && _pollsLeft > 0;
        _pollsLeft = isGrowing ? _pollsLeft - 1 : 0;
        if (voters == 1)
            _pollsLeft = MaxPolls;
        return isGrowing;
    }
}
